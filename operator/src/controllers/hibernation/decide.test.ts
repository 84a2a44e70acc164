import { labels } from '@quorum-operator/common/base/names.ts';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { expect, test } from 'vitest';
import type { Workload } from '../../domain/hibernation/workloads.ts';
import { decideStop, type HibernationInput } from './decide.ts';

const since = new Date('2026-01-01T00:00:00Z');
const after = (seconds: number) => new Date(since.getTime() + seconds * 1000);

function head(name: string, component: string, more: object = {}): KubeObject['metadata'] {
  return { name, namespace: 'alpha', labels: { [labels.component]: component, [labels.instance]: name }, ...more };
}
const workload = (name: string, component: string, replicas = 1) =>
  ({ kind: 'StatefulSet', metadata: head(name, component), spec: { replicas } }) as Workload;
const pod = (name: string, component: string, more: object = {}, phase = 'Running') =>
  ({ kind: 'Pod', metadata: head(name, component, more), status: { phase } }) as Pod;
const job = (name: string, ...types: string[]) =>
  ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: head(name, 'backup'),
    status: { conditions: types.map((type) => ({ type, status: 'True' })) },
  }) as Job;

function step(input: Partial<HibernationInput>): Record<string, string[]> {
  const empty = { jobs: [], workloads: [], pods: [], validators: [], tenantNamespaces: new Set(['tenant']) };
  const decided = decideStop({ now: since, since, ...empty, ...input });
  return Object.fromEntries(
    Object.entries(decided).map(([field, objects]) => [
      field,
      objects.map(({ metadata }: KubeObject) => metadata.name),
    ]),
  );
}

test('stops signers, then enough validators to halt the chain, the other nodes, Tessera and databases', () => {
  const validators = ['a', 'b', 'c', 'd'];
  let workloads = [
    ...['postgres', 'tessera', 'signer'].map((name) => workload(name, name)),
    ...[...validators, 'member'].map((name) => workload(name, 'node')),
  ];
  const order = Array.from({ length: 6 }, () => {
    const { scaleDowns } = step({ workloads, validators: validators.map((name) => `alpha/${name}`) });
    workloads = workloads.filter(({ metadata }) => !scaleDowns!.includes(metadata.name));
    return scaleDowns;
  });
  expect(order).toEqual([['signer'], ['a', 'b'], ['c', 'd', 'member'], ['tessera'], ['postgres'], []]);
});

test.each([4, 5, 6, 7, 10, 64])('of %i validators, neither the first to stop nor the rest are a quorum', (length) => {
  const names = Array.from({ length }, (_, at) => `v${at}`);
  const workloads = names.map((name) => workload(name, 'node'));
  const first = step({ workloads, validators: names.map((name) => `alpha/${name}`) }).scaleDowns!.length;
  expect(Math.max(first, length - first)).toBeLessThan(quorumSize(length));
});

test('keeps Tessera while geth terminates, and names a lost pod without waiting for it', () => {
  const pods = [pod('member', 'node', { deletionTimestamp: after(180).toISOString() })];
  const workloads = [workload('member', 'node', 0), workload('tessera', 'tessera')];
  expect(step({ pods, workloads, now: after(239) })).toMatchObject({ scaleDowns: [], awaited: ['member'] });
  expect(step({ pods, workloads, now: after(240) }).scaleDowns).toEqual(['tessera']);
  expect(step({ pods, now: after(3600) }).awaited).toEqual(['member']);
});

test('lets a running Job finish for a minute, then deletes it, and keeps finished ones', () => {
  const input = {
    jobs: [job('running'), job('done', 'Complete'), job('failed', 'Failed')],
    pods: [pod('done', 'backup', {}, 'Succeeded')],
    workloads: [workload('signer', 'signer')],
  };
  expect(step({ ...input, now: after(59) })).toEqual({ deletions: [], scaleDowns: [], awaited: ['running'] });
  expect(step({ ...input, now: after(60) }).deletions).toEqual(['running']);
});

test("a tenant's pod that does not stop delays the others for five minutes", () => {
  const input = { pods: [pod('signer', 'signer', { namespace: 'tenant' })], workloads: [workload('member', 'node')] };
  expect(step({ ...input, now: after(299) })).toMatchObject({ scaleDowns: [], awaited: ['signer'] });
  expect(step({ ...input, now: after(300) })).toMatchObject({ scaleDowns: ['member'], awaited: ['member'] });
});
