import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { upstreamUnavailable } from '../../base/errors.ts';
import { KnownNode } from './nodes.ts';

const node = () => new KnownNode('own', true, new Upstream('http://127.0.0.1:1'), 'ws://127.0.0.1:1');

test('does not retain responses after returning them', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const asked = node();
  const answers: WeakRef<object>[] = [];
  const one = async () => {
    answers.push(new WeakRef(await asked.ask(async () => ({ result: '0x1' }))));
  };
  for (let time = 0; time < 20; time += 1) await one();
  await new Promise((resolve) => setTimeout(resolve, 10));
  collect();
  expect(answers.filter((answer) => answer.deref() !== undefined)).toHaveLength(0);
  await asked.upstream.close();
});

test('rejects all pending requests when the node goes down, but not later requests', async () => {
  const asked = node();
  const forever = () => new Promise<never>(() => undefined);
  const waiting = [asked.ask(forever), asked.ask(forever)];
  const down = asked.ask(() => Promise.reject(upstreamUnavailable(new Error('gone'))));
  for (const question of [...waiting, down]) await expect(question).rejects.toThrow('node');
  expect(asked.up).toBe(false);
  expect(await asked.ask(async () => 1)).toBe(1);
  await asked.upstream.close();
});
