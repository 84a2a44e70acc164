import { expect, it } from 'vitest';
import { injectFault } from '../../../test/checklist/faults-testing.ts';
import { passingObservations } from '../../../test/checklist/testing.ts';
import { read } from './control.ts';
import { hardenedPod } from './controls/host-hardened.ts';

const container = { name: 'hsm-daemon', image: 'vendor:1', running: true };
const set = (observations: object, path: string, value: unknown): void =>
  injectFault(observations, { path: `nodes.0.${path}`, value: JSON.stringify(value) });

it.each<[string, object | 'missing' | 'undeclared', string, RegExp]>([
  ['hardened', {}, 'Pass', /hsm-daemon uid/],
  ['able to gain privileges', { noNewPrivileges: false }, 'Fail', /hsm-daemon: .*privileges/],
  ['not running', 'missing', 'Fail', /no process.*hsm-daemon/],
  ['not declared by the signer', 'undeclared', 'Fail', /undeclared/],
])('host.hardened with an HSM daemon that is %s', (_, daemon, verdict, text) => {
  const observations = passingObservations();
  const node = observations.nodes[0]!;
  const evidence = read(node.evidence, 'the processes', '');
  if (!evidence.known) throw new Error('the fixture has no evidence');
  set(observations, 'pod.containers.2', container);
  if (daemon === 'missing') set(observations, 'evidence.missing', [container.name]);
  if (typeof daemon === 'object') {
    set(observations, 'evidence.processes.2', { ...evidence.value.processes[1], container: container.name, ...daemon });
  }
  const found = hardenedPod(node);
  expect([found.verdict, `${found.reason} ${found.evidence}`]).toEqual([verdict, expect.stringMatching(text)]);
});
