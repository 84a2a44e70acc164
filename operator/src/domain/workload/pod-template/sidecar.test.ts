import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { expect, test } from 'vitest';
import { crashOf } from '../pod-status/crash.ts';
import { sidecarContainer } from './sidecar.ts';

test.each([
  ['Development', false, undefined, '384Mi', undefined],
  ['Production', false, undefined, '512Mi', undefined],
  ['Development', true, undefined, '1Gi', undefined],
  ['Production', true, undefined, '1Gi', undefined],
  ['Production', false, '256Mi', '256Mi', undefined],
  ['Production', false, 0, '0', undefined],
  ['Production', false, '1Gi', '1Gi', '384'],
  ['Production', true, 2 ** 31, '2147483648', '576'],
] as const)(
  'in %s, with embedded database %s and memory %s, the limit is %s and the heap flag %s',
  (environment, hasEmbeddedDatabase, memory, limit, heap) => {
    const fixed = { name: 'door', image: 'sidecar', configFile: '/config', mounts: [], ports: [] } as const;
    const { resources, args } = sidecarContainer({
      ...fixed,
      environment,
      hasEmbeddedDatabase,
      resources: { limits: { memory } },
    });
    expect(resources?.limits?.memory).toBe(limit);
    expect(/^--max-old-space-size=(\d+)$/.exec(args![0]!)?.[1]).toBe(heap);
  },
);

test.each([
  ['node', 'door', 'spec.gateway.resources.limits.memory of the QuorumNode'],
  ['signer', 'door', 'spec.gateway.resources.limits.memory of the HsmSigner'],
  ['tessera', 'companion', 'spec.sidecar.resources.limits.memory of the TesseraNode'],
  ['node', 'hsm-daemon', 'spec.module.daemon.resources.limits.memory of the HsmSigner'],
  ['node', 'genesis-init', undefined],
  ['postgres', 'postgres', undefined],
])('in a %s pod, the advice for an OOMKilled container %s is to raise %s', (component, name, setting) => {
  const pod = partial<Pod>({
    metadata: { labels: { 'quorum-operator.io/component': component } },
    status: { containerStatuses: [{ name, state: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }] },
  });
  expect(/Raise (.*)\./.exec(crashOf(pod)!.message)?.[1]).toBe(setting);
});
