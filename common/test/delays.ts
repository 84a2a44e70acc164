/** Delays a client's requests and watch events at random, to find races. See docs/testing.md. */
import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeClient } from '../src/kube/client.ts';

/** Upper limits of a delay, in ms. Each is equally likely. */
const REQUEST_MS = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 20, 20, 20, 300];
const WATCH_MS = [0, 0, 0, 0, 0, 100, 100, 1_000];

/** An event that arrives within this time was queued behind the last one. Delaying it too would build a backlog. */
const QUEUED_MS = 2;

let defaultSeed: string | undefined;

/** Makes the calling test file run with delays even without QUORUM_DELAY_SEED. */
export function delayByDefault(): void {
  defaultSeed = '1';
}

/**
 * Does nothing without a seed. The seed fixes the delays, but not which request gets which.
 * @param client one client, or `KubeClient.prototype` for all
 */
export function withDelays(client: KubeClient, seed = process.env.QUORUM_DELAY_SEED || defaultSeed): KubeClient {
  if (seed === undefined) return client;
  let draws = 0;
  const pause = async (limits: readonly number[]): Promise<void> => {
    const random = hash('sha256', `${seed}/${draws++}`, 'buffer');
    const ms = (limits[random[0]! % limits.length]! * random[1]!) / 255;
    if (ms > 0) await sleep(ms);
  };
  const { send, watch } = client;
  client.send = async function (this: KubeClient, call) {
    await pause(REQUEST_MS);
    return send.call(this, call).finally(() => pause(REQUEST_MS));
  } as KubeClient['send'];
  client.watch = async function* (this: KubeClient, type, options) {
    let idleSince = 0;
    for await (const event of watch.call(this, type, options)) {
      if (performance.now() - idleSince > QUEUED_MS) await pause(WATCH_MS);
      yield event;
      idleSince = performance.now();
    }
  } as KubeClient['watch'];
  return client;
}
