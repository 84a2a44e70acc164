import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { STATUS_FIELD_MANAGER } from '@quorum-operator/common/base/names.ts';
import { keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { countRequests, testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { prepareCluster, testConsortium, testMember } from '../../test/workload/operator-testing.ts';
import { StaleObservationError } from '../runtime/stale.ts';
import { Informers } from './informers.ts';
import { CHECKLIST_STATUS, RECOVERY_STATUS, statusWriter } from './status-writer.ts';

const time = '2026-01-01T00:00:00Z';
const condition = (type: string, status: string, observedGeneration = 1) => ({
  type,
  status,
  reason: 'Reason',
  message: '',
  observedGeneration,
  lastTransitionTime: time,
});
const checklist = { passing: 1, failing: 1, attested: 0, notApplicable: 0, failingIds: ['host.hids'] };
const INSECURE = { checklist, conditions: [condition('Secure', 'False')] };
const HALTED = { conditions: [condition('ChainProgressing', 'False')] };

delayByDefault();

beforeAll(async () => {
  await (await prepareCluster(apiServer().kubeconfig, `sw${Date.now().toString(36)}`)).close();
});

/** Creates a resource with a stored status that was written whole, and under one field manager. */
async function setup(type: ResourceType<UntypedObject>, status: object) {
  const client = testClient(apiServer().kubeconfig);
  const name = await testNamespace(client);
  const member = { ...testMember(name, type.kind, name, { role: 'Member' }), metadata: { name, namespace: name } };
  const created = await client.create(type, type.namespaced ? member : testConsortium(name));
  const { apiVersion, kind } = created;
  const manifest = { apiVersion, kind, metadata: keyOf(created), status: { observedGeneration: 1, ...status } };
  const read = await client.applyStatus(type, manifest, { fieldManager: STATUS_FIELD_MANAGER });
  const informers = new Informers(client, { clusterWide: [type] });
  const stored = async () => (await client.get(type, keyOf(read)))!.status;
  return { client, informers, read, stored, writer: statusWriter(client, informers) };
}

const stop = (headVerified: boolean) => ({ time, message: '', block: 100, headVerified });
const transition = {
  block: 5000,
  blockPeriodSeconds: 3,
  requestTimeoutSeconds: 10,
  maxRequestTimeoutSeconds: 60,
  passed: false,
  state: 'Pending',
};

it.each([
  ['recovery', 'a higher block', CONSORTIUMS, { highestBlock: { number: 100 } }, { highestBlock: { number: 200 } }],
  ['the checklist', 'an unverified head', QUORUMNODES, { lastStop: stop(true) }, { lastStop: stop(false) }],
  ['the checklist', 'a new transition', CONSORTIUMS, {}, { transitions: [transition] }],
])('a write of %s from an older reading keeps %s', async (other, _, type, before, record) => {
  const { read, stored, writer } = await setup(type as ResourceType, before);
  const [own, part] = other === 'recovery' ? [HALTED, RECOVERY_STATUS] : [INSECURE, CHECKLIST_STATUS];
  await writer.write(type as ResourceType, read, { ...read.status, ...record });
  await writer.write(type as ResourceType, read, { ...read.status, ...own }, part);
  expect(await stored()).toEqual({ observedGeneration: 1, ...record, ...own });
});

it('a reconcile that read Secure=True keeps a later Secure=False', async () => {
  const { read, stored, writer } = await setup(QUORUMNODES, { conditions: [condition('Secure', 'True')] });
  await writer.write(QUORUMNODES, read, INSECURE, CHECKLIST_STATUS);
  await writer.write(QUORUMNODES, read, { ...read.status, peers: 3 });
  expect(await stored()).toEqual({ observedGeneration: 1, peers: 3, ...INSECURE });
});

it('a reconcile starts again if another process has changed a field that it owns', async () => {
  const { client, informers, read, stored, writer } = await setup(CONSORTIUMS, { highestBlock: { number: 100 } });
  await statusWriter(client, informers).write(CONSORTIUMS, read, { ...read.status, highestBlock: { number: 200 } });
  await expect(writer.write(CONSORTIUMS, read, { ...read.status, summary: 'x' })).rejects.toThrow(
    StaleObservationError,
  );
  expect(await stored()).toEqual({ observedGeneration: 1, highestBlock: { number: 200 } });
});

it('three writers at once lose no change', async () => {
  const { read, stored, writer } = await setup(CONSORTIUMS, {});
  await Promise.all([
    writer.write(CONSORTIUMS, read, { ...read.status, summary: 'x' }),
    writer.write(CONSORTIUMS, read, INSECURE, CHECKLIST_STATUS),
    writer.write(CONSORTIUMS, read, HALTED, RECOVERY_STATUS),
  ]);
  const { conditions, ...fields } = await stored();
  expect(fields).toEqual({ observedGeneration: 1, summary: 'x', checklist });
  expect(new Set(conditions)).toEqual(new Set([...INSECURE.conditions, ...HALTED.conditions]));
});

it('no writer sends a request for a stored status that is unchanged', async () => {
  const conditions = [...INSECURE.conditions, condition('Ready', 'True'), ...HALTED.conditions];
  const { client, read, writer } = await setup(CONSORTIUMS, { checklist, conditions });
  const before = await countRequests(client);
  await writer.write(CONSORTIUMS, read, { observedGeneration: 1, conditions });
  await writer.write(CONSORTIUMS, read, INSECURE, CHECKLIST_STATUS);
  await writer.write(CONSORTIUMS, read, HALTED, RECOVERY_STATUS);
  expect(await countRequests(client)).toBe(before);
});

it("a controller can remove another writer's condition only if it describes another generation", async () => {
  const conditions = [condition('Secure', 'True', 0), ...HALTED.conditions];
  const { read, stored, writer } = await setup(CONSORTIUMS, { checklist, conditions });
  await writer.write(CONSORTIUMS, read, { observedGeneration: 1 });
  expect(await stored()).toEqual({ observedGeneration: 1, checklist, ...HALTED });
});

it('the cache has each status when its write returns, and the watch does not set it back', async () => {
  const { informers, read, writer } = await setup(CONSORTIUMS, { highestBlock: { number: 0 } });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  informers.start(stop.signal);
  await informers.synced;
  const cached = () => informers.consortiums.get(keyOf(read)) as Consortium;
  const heights: unknown[] = [];
  informers.consortiums.onChange(({ object }) => {
    if (object.metadata.uid === read.metadata.uid) heights.push(object.status?.highestBlock?.number);
  });
  const numbers = Array.from({ length: 20 }, (_, index) => index + 1);
  for (const number of numbers) {
    await writer.write(CONSORTIUMS, cached(), { ...cached().status, highestBlock: { number } });
    expect(cached().status?.highestBlock).toEqual({ number });
  }
  expect(heights).toEqual([0, ...numbers]);
});
