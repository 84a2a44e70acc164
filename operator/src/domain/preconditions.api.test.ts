import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { beforeAll, expect, it } from 'vitest';
import { applyDefaultAccount } from '../../test/workload/namespace-setup.ts';
import { prepareCluster, testConsortium } from '../../test/workload/operator-testing.ts';
import { StaleObservationError } from '../runtime/stale.ts';
import { Informers } from './informers.ts';
import { Preconditions } from './preconditions.ts';

beforeAll(async () => {
  await (await prepareCluster(apiServer().kubeconfig, `pc${Date.now().toString(36)}`)).close();
});

async function setup(type: ResourceType) {
  const client = testClient(apiServer().kubeconfig);
  const name = await testNamespace(client);
  await applyDefaultAccount(client, name);
  const containers = [{ name: 'geth', image: 'geth' }];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: name }, spec: { containers } };
  const manifest = type === PODS ? pod : testConsortium(name);
  const observed = await client.create(type, manifest);
  return { client, manifest, observed, preconditions: new Preconditions(client, new Informers(client)) };
}

const annotated = { metadata: { annotations: { 'example.com/note': 'x' } } };
const geth = { name: 'geth', image: '', imageID: '', ready: false, restartCount: 0, state: { running: {} } };

it.each<[string, boolean, ResourceType, object]>([
  ["a resource's spec", true, CONSORTIUMS, { spec: { rollout: { paused: true } } }],
  ["a resource's annotations", true, CONSORTIUMS, annotated],
  ["a resource's status", false, CONSORTIUMS, { status: { summary: 'x' } }],
  ["a pod's readiness", true, PODS, { status: { conditions: [{ type: 'Ready', status: 'True' }] } }],
  ["a pod's running containers", true, PODS, { status: { containerStatuses: [geth] } }],
  ["a pod's annotations", false, PODS, annotated],
])('a change of %s stops a step: %s', async (_, stops, type, change) => {
  const { client, observed, preconditions } = await setup(type);
  await client.patch(type, keyOf(observed), change, 'status' in change ? { subresource: 'status' } : {});
  const result = await preconditions.requireUnchanged(undefined, observed).catch((error) => error);
  expect(result).toEqual(stops ? expect.any(StaleObservationError) : undefined);
});

it('stops a step if an object was deleted, replaced or created', async () => {
  const { client, manifest, observed, preconditions } = await setup(CONSORTIUMS);
  await client.delete(CONSORTIUMS, keyOf(observed));
  await expect(preconditions.requireUnchanged(observed)).rejects.toThrow(StaleObservationError);
  await preconditions.requireUnchanged(manifest);
  await client.create(CONSORTIUMS, manifest);
  await expect(preconditions.requireUnchanged(observed)).rejects.toThrow(StaleObservationError);
  await expect(preconditions.requireUnchanged(manifest)).rejects.toThrow(StaleObservationError);
});
