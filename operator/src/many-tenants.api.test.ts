/** The whole operator with many Production tenants. Their pods exist, and stay Pending. */

import { ARGO_SYNC_OPTIONS } from '@quorum-operator/common/api/marks.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import type { AuditEntry } from '@quorum-operator/common/test/api-server/audit.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ControlPlane, OPERATOR_USER } from '../test/model/control-plane.ts';
import { API_VERSION } from '../test/model/network.ts';
import {
  DIGEST,
  FOUNDERS,
  member,
  namespaceOf,
  namespaceWithoutSecrets,
  PLATFORM,
  platformConsortium,
  tenantObjects,
} from '../test/model/platform.ts';
import { caState, ROTATE_ANNOTATION } from './domain/pki/ca.ts';

const COUNT = Number(process.env.QUORUM_TENANTS ?? (process.env.QUORUM_NIGHTLY === '1' ? 500 : 3));
const TIMEOUT_MS = 120_000 + COUNT * 3_000;
/** The heap that the chart sets for a memory limit of 1Gi. */
const NODE_OPTIONS = '--max-semi-space-size=8 --max-old-space-size=682 --v8-pool-size=1';

const CONSORTIUM = `/apis/${API_VERSION}/consortiums/${PLATFORM}`;

const tenants = Array.from({ length: COUNT }, (_, index) => `tenant-${index}`);
const plane = new ControlPlane(repository, ['deployment', 'replicaset']);

const eventually = (probe: () => Promise<unknown>, what: string): Promise<unknown> =>
  until(probe, what, TIMEOUT_MS, 100 + COUNT * 8);

async function get(path: string): Promise<Manifest> {
  const { status, text } = await plane.api.request('GET', path);
  return status === 200 ? JSON.parse(text) : undefined;
}

async function apply(manifest: Manifest): Promise<void> {
  const { status, text } = await plane.api.apply(manifest);
  if (status >= 300) throw new Error(text);
}

async function patch(path: string, body: object): Promise<void> {
  const { status, text } = await plane.api.request('PATCH', path, {
    contentType: 'application/merge-patch+json',
    body,
  });
  if (status >= 300) throw new Error(text);
}

/** The checklist covers a resource once it has been Ready, which takes a kubelet. */
const markObserved = (path: string): Promise<void> => patch(`${path}/status`, { status: { observedGeneration: 1 } });

/** Time alone causes these writes: the report has a heartbeat, and a pod is reported after five minutes in Pending. */
const isTimed = ({ resource }: AuditEntry): boolean => resource === 'events' || resource === 'checklistreports';

const configMap = (organization: string, name: string): Promise<Manifest> =>
  get(`/api/v1/namespaces/${namespaceOf(organization)}/configmaps/${name}`);

/** Finished reconciles by controller. */
async function reconciles(): Promise<Record<string, number>> {
  const samples = (await plane.operatorMetrics()).matchAll(/reconcile_time_seconds_count\{controller="(.*)"\} (\d+)/g);
  return Object.fromEntries([...samples].map(([, name, count]) => [name, Number(count)]));
}

/** Leaves out the namespace in which the operator keeps retrying a rejected write. */
const operatorWrites = (): AuditEntry[] =>
  plane.writes().filter(({ user, namespace }) => user === OPERATOR_USER && namespace !== namespaceOf('full'));

/** Makes the controllers reconcile everything again, and returns the operator's writes meanwhile. */
async function reconcileAll(): Promise<AuditEntry[]> {
  const start = operatorWrites().length;
  const before = await reconciles();
  await patch(CONSORTIUM, { metadata: { annotations: { touched: crypto.randomUUID() } } });
  const goals = Object.entries({ consortium: 1, checklist: 1, quorumnode: 1, hsmsigner: COUNT });
  await eventually(async () => {
    const now = await reconciles();
    return goals.every(([name, more]) => now[name]! >= before[name]! + more);
  }, 'every resource is reconciled');
  return operatorWrites().slice(start);
}

async function join(added: readonly string[], all: readonly string[]): Promise<void> {
  await apply(platformConsortium(all));
  for (const name of added) await eventually(() => configMap(name, `${PLATFORM}-members`), `${name} is prepared`);
  await apply(member('alpha', all));
  await mapConcurrently(added, async (name) => {
    for (const manifest of tenantObjects(name)) await apply(manifest);
  });
  for (const name of added) {
    const path = `/apis/apps/v1/namespaces/${namespaceOf(name)}/deployments/signer`;
    await eventually(async () => (await get(path))?.status.replicas === 2, `${name} has its pods`);
    const secrets = ['hsm-pins', 'signer-token'].map((one) => `/api/v1/namespaces/${namespaceOf(name)}/secrets/${one}`);
    for (const secret of secrets)
      await eventually(
        async () => (await get(secret)).metadata.annotations?.[ARGO_SYNC_OPTIONS],
        `${secret} is marked`,
      );
    await markObserved(`/apis/${API_VERSION}/namespaces/${namespaceOf(name)}/hsmsigners/signer`);
  }
  await markObserved(CONSORTIUM);
  await eventually(async () => (await reconcileAll()).every(isTimed), 'the operator stops writing');
}

beforeAll(async () => {
  plane.operatorEnvironment = {
    NODE_OPTIONS,
    MALLOC_ARENA_MAX: '2',
    SIDECAR_IMAGE: `test.local/sidecar@sha256:${DIGEST}`,
  };
  await plane.start();
}, 900_000);
afterAll(() => plane.stop());

describe(`a Consortium with ${COUNT} tenants`, { timeout: TIMEOUT_MS }, () => {
  it('gives each tenant a CA, its pods and a checklist', async () => {
    await join(tenants, tenants);
    const { status } = await get(CONSORTIUM);
    expect(status.certificates).toHaveLength(2 + FOUNDERS.length + COUNT);
    const report = await get(`/apis/${API_VERSION}/checklistreports/${PLATFORM}`);
    expect(report.network.organizations).toHaveLength(FOUNDERS.length + COUNT);
    const { items } = await get(`/apis/${API_VERSION}/hsmsigners`);
    expect(items.filter((signer: Manifest) => signer.status.checklist)).toHaveLength(COUNT);
  });

  it('causes no write while nothing changes', async () => {
    expect((await reconcileAll()).filter((write) => !isTimed(write))).toEqual([]);
  });

  it("writes nothing in the other tenants' namespaces when one joins, even beside blocked ones", async () => {
    const start = operatorWrites().length;
    await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespaceOf('blocked') } });
    for (const manifest of namespaceWithoutSecrets('full')) await apply(manifest);
    const host = `/apis/apps/v1/namespaces/${namespaceOf('alpha')}/statefulsets/member`;
    const { template } = (await get(host)).spec;
    await join(['late'], [...tenants, 'blocked', 'full', 'late']);
    expect((await get(host)).spec.template, "the host's pod").toEqual(template);
    const others = new Set(tenants.map(namespaceOf));
    const writes = operatorWrites()
      .slice(start)
      .filter((write) => !isTimed(write));
    expect(writes.filter(({ namespace = '' }) => others.has(namespace)).slice(0, 5)).toEqual([]);
    const { status } = await get(CONSORTIUM);
    expect(status.conditions).toContainEqual(expect.objectContaining({ type: 'Stalled', reason: 'NamespaceNotOurs' }));
    expect(status.conditions).toContainEqual(expect.objectContaining({ type: 'Applied', status: 'False' }));
    expect(plane.operatorLog().filter((line) => line.includes('Cannot run the network probe'))).toEqual([]);
  });

  it('stops writing the checklist report and events too', async () => {
    await eventually(async () => (await reconcileAll()).length === 0, 'a round has no write');
  });

  it("rotates a tenant's CA, which members-ca does not hold", async () => {
    const path = `/api/v1/namespaces/${namespaceOf('tenant-0')}/secrets/organization-ca`;
    await patch(path, { metadata: { annotations: { [ROTATE_ANNOTATION]: 'now' } } });
    await eventually(async () => caState(await get(path))?.trustedSince, 'the next CA is trusted');
  });

  it('lists a tenant in the directory and in members-ca once it has a node', async () => {
    const ca = (await configMap('late', 'organization-ca')).data['ca.crt'];
    const trusted = async (): Promise<string> => (await configMap('alpha', 'members-ca')).data['ca.crt'];
    expect(await trusted()).not.toContain(ca);
    await apply(member('late'));
    await eventually(async () => {
      const { organizations } = JSON.parse((await configMap('alpha', `${PLATFORM}-members`)).data['members.json']);
      return organizations.find(({ name }: Manifest) => name === 'late')?.nodes.length;
    }, 'the directory lists the node');
    expect(await trusted()).toContain(ca);
  });
});
