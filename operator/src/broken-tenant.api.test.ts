/**
 * Runs the whole operator without admission policies, and damages each object of one tenant while others join and
 * leave, and CAs are rotated. Pods stay Pending.
 */
import { X509Certificate } from 'node:crypto';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from 'vitest';
import { ControlPlane, OPERATOR_USER } from '../test/model/control-plane.ts';
import { Damage } from '../test/model/damage.ts';
import { API_VERSION } from '../test/model/network.ts';
import { DIGEST, member, namespaceOf, PLATFORM, platformConsortium, tenantObjects } from '../test/model/platform.ts';
import { ROTATE_ANNOTATION } from './domain/pki/ca.ts';
import { certificatesOf } from './domain/pki/inspect.ts';

const SEEDS = (process.env.QUORUM_SEEDS ?? '1,2,3,4').split(',').map(Number);
const CONSORTIUM = `/apis/${API_VERSION}/consortiums/${PLATFORM}`;
const SOON = { timeout: 150_000, interval: 250 };
const MERGE = 'application/merge-patch+json';

const plane = new ControlPlane(repository, ['deployment', 'replicaset']);
/** The tenants in the Consortium, and whether each is declared as one. */
const entries = new Map<string, boolean>();
const consent = new Set<string>();

async function send(method: string, path: string, body?: object): Promise<Manifest> {
  const { status, text } = await plane.api.request(method, path, body && { contentType: MERGE, body });
  if (status >= 300 && status !== 404) throw new Error(text);
  return status === 404 ? undefined : JSON.parse(text);
}

async function apply(manifest: Manifest): Promise<void> {
  const { status, text } = await plane.api.apply(manifest);
  if (status >= 300) throw new Error(text);
}

const eventually = (probe: () => Promise<unknown>, what: string) => until(probe, what, SOON.timeout, SOON.interval);
const core = (organization: string, object = '') => `/api/v1/namespaces/${namespaceOf(organization)}${object}`;
const custom = (organization: string, object: string) =>
  `/apis/${API_VERSION}/namespaces/${namespaceOf(organization)}/${object}`;
const file = async (organization: string, name: string, key: string): Promise<string | undefined> =>
  (await send('GET', core(organization, `/configmaps/${name}`)))?.data?.[key];
const caOf = (organization: string) => file(organization, 'organization-ca', 'ca.crt');
const status = async () => (await send('GET', CONSORTIUM)).status;
const recordOf = async (name: string) => (await status()).organizations.find((one: Manifest) => one.name === name);
const conditionOf = async (path: string, type: string) =>
  (await send('GET', path)).status?.conditions?.find((one: Manifest) => one.type === type);
const served = async (): Promise<Manifest[]> =>
  JSON.parse((await file('alpha', 'member-peers', 'tenants.json')) ?? '{}').tenants ?? [];
const hostCaAt = async (tenant: string): Promise<string | undefined> =>
  JSON.parse((await file(tenant, 'signer-doors', 'doors.json')) ?? '{}').host?.ca;
const directory = async (): Promise<Manifest[]> =>
  JSON.parse((await file('alpha', `${PLATFORM}-members`, 'members.json'))!).organizations;

/** Tenants come first in the list, where their copies would be the first that the operator reads. */
async function applyConsortium(): Promise<void> {
  const consortium = platformConsortium([...entries.keys()]);
  const all = consortium.spec.organizations.map((one: Manifest) => ({ ...one, tenant: entries.get(one.name) }));
  await apply({ ...consortium, spec: { ...consortium.spec, organizations: all.reverse() } });
}

async function join(name: string, isDeclared = true): Promise<void> {
  entries.set(name, isDeclared);
  await applyConsortium();
  await eventually(() => file(name, `${PLATFORM}-genesis`, 'genesis.json'), `${name} has the genesis`);
  for (const manifest of tenantObjects(name)) await apply(manifest);
  await apply(member('alpha', [...consent.add(name)]));
  await eventually(async () => {
    const ca = await caOf(name);
    return (await served()).some((one) => one.organization === name && one.ca === ca) && hostCaAt(name);
  }, `${name} is served`);
}

/** Follows the order in docs/tenants.md. */
async function leave(name: string): Promise<void> {
  await send('DELETE', custom(name, 'hsmsigners/signer'));
  consent.delete(name);
  await apply(member('alpha', [...consent]));
  entries.delete(name);
  await applyConsortium();
  await eventually(async () => !(await recordOf(name)), `${name} has left the status`);
  await send('DELETE', core(name));
  await eventually(async () => (await served()).every((one) => one.organization !== name), `${name} is not served`);
}

/** Rotates a CA to its end, as a healthy tenant sees it. */
async function rotate(secret: string, bundle: () => Promise<string | undefined>): Promise<void> {
  const [old] = certificatesOf((await bundle())!);
  await send('PATCH', secret, { metadata: { annotations: { [ROTATE_ANNOTATION]: crypto.randomUUID() } } });
  await eventually(async () => !(await bundle())!.includes(old!), `${secret} is rotated`);
}

const rotateBoth = () =>
  Promise.all([
    rotate('/api/v1/namespaces/quorum-system/secrets/quorum-operator-ca', () =>
      file('healthy', 'operator-ca', 'ca.crt'),
    ),
    rotate(core('alpha', '/secrets/organization-ca'), () => hostCaAt('healthy')),
  ]);

/** Checks the healthy tenant's files again and again during `work`. */
async function whileValid(work: () => Promise<unknown>): Promise<void> {
  const [ca, listed] = [await caOf('healthy'), await directory()];
  const check = async () => {
    const tenants = await served();
    expect(tenants).toContainEqual({ organization: 'healthy', ca });
    for (const one of tenants) expect(new X509Certificate(one.ca).ca, one.organization).toBe(true);
    expect(await directory()).toEqual(listed);
    const { data } = await send('GET', core('alpha', '/secrets/member-tls'));
    const leaf = new X509Certificate(Buffer.from(data['tls.crt'], 'base64'));
    const trusted = certificatesOf((await hostCaAt('healthy'))!).map((pem) => new X509Certificate(pem));
    expect(trusted.some(({ publicKey }) => leaf.verify(publicKey))).toBe(true);
  };
  let isOver = false;
  const done = work().finally(() => {
    isOver = true;
  });
  await Promise.all([
    done,
    (async () => {
      while (!isOver) await check().then(() => new Promise((resolve) => setTimeout(resolve, 200)));
    })(),
  ]);
  await check();
}

beforeAll(async () => {
  plane.operatorEnvironment = { TRUST_SPREAD_SECONDS: '2', SIDECAR_IMAGE: `test.local/sidecar@sha256:${DIGEST}` };
  await plane.start();
  await send('DELETE', '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings');
  await join('healthy');
  await eventually(() => send('GET', core('alpha', '/secrets/member-tls')), 'the host has a certificate');
  await eventually(async () => (await directory()).some(({ nodes }) => nodes.length === 2), 'the host is listed');
}, 900_000);
afterAll(() => plane.stop());

describe('a broken tenant', { timeout: 600_000 }, () => {
  it.for(SEEDS)('seed %i delays no new tenant, rotation or departure, and spoils no file', async (seed) => {
    const [broken, added, leaving] = [`broken-${seed}`, `added-${seed}`, `leaving-${seed}`];
    const damage = new Damage(plane.api, namespaceOf(broken), seed);
    onTestFailed(async () => console.log(damage.trace.join('\n'), JSON.stringify(await status(), null, 1)));
    await join(broken, seed % 4 !== 0);
    await join(leaving);
    await whileValid(async () => {
      await damage.eachObject();
      if (seed % 2 === 0) await damage.exhaustQuota().then(() => damage.eachObject());
      await expect.poll(async () => (await recordOf(broken)).problem?.reason, SOON).toBeDefined();
      // A new process has no cache of the namespace's earlier content.
      if (seed % 3 === 0) await plane.restartOperator();
      await Promise.all([rotateBoth(), join(added).then(() => leave(leaving))]);
      await damage.terminate();
      await expect.poll(async () => (await recordOf(broken)).problem?.message, SOON).toContain('terminating');
      await leave(added);
      await Promise.all([rotateBoth(), join(`late-${seed}`)]);
    });
    if (entries.get(broken)) {
      // The validators have no QuorumNode.
      expect(await conditionOf(CONSORTIUM, 'Ready')).toMatchObject({ reason: 'ValidatorsNotReady' });
      expect(await conditionOf(CONSORTIUM, 'Applied')).toBeUndefined();
    }
    for (const name of [broken, `late-${seed}`]) await leave(name);
  });

  it('is named when a rotation leaves it behind, and recovers when its ConfigMaps are deleted', async () => {
    await join('frozen');
    const frozen = ['signer-doors', 'operator-ca'].map((name) => core('frozen', `/configmaps/${name}`));
    for (const path of frozen) await send('PATCH', path, { immutable: true });
    await whileValid(rotateBoth);
    const problem = { reason: 'TenantLeftBehind', message: expect.stringMatching(/operator-ca.*signer-doors/) };
    await expect.poll(() => recordOf('frozen'), SOON).toMatchObject({ problem });
    expect(await conditionOf(CONSORTIUM, 'TenantsHealthy')).toMatchObject({
      status: 'False',
      reason: 'TenantDegraded',
    });
    expect(await plane.operatorMetrics()).toContain('organization="frozen",reason="TenantLeftBehind"} 1');
    const signer = custom('frozen', 'hsmsigners/signer');
    await expect.poll(async () => (await conditionOf(signer, 'NamespaceHealthy'))?.reason, SOON).toBe('TenantDegraded');

    for (const path of frozen) await send('DELETE', path);
    await expect.poll(() => conditionOf(CONSORTIUM, 'TenantsHealthy'), SOON).toBeUndefined();
    await expect.poll(() => conditionOf(signer, 'NamespaceHealthy'), SOON).toBeUndefined();
    expect(await hostCaAt('frozen')).toBe(await caOf('alpha'));
  });

  it('halts nothing if it once had a node, and its namespace is deleted', async () => {
    await join('former', false);
    await apply(member('former'));
    const nodes = async () => (await directory()).find(({ name }) => name === 'former')?.nodes.length;
    await expect.poll(nodes, SOON).toBe(1);
    await send('DELETE', custom('former', 'quorumnodes/member'));
    await expect.poll(nodes, SOON).toBe(0);
    const trusted = await file('alpha', 'members-ca', 'ca.crt');
    await whileValid(async () => {
      await send('DELETE', core('former'));
      await expect.poll(async () => (await recordOf('former')).problem?.reason, SOON).toBe('KeyLost');
      await join('next');
    });
    expect(await file('next', 'members-ca', 'ca.crt')).toBe(trusted);
    await leave('former');
  });
});

describe('a declared tenant', { timeout: 300_000 }, () => {
  it('keeps the node that it had, and gets no further one until the provider allows it', async () => {
    await join('grown', false);
    await apply(member('grown'));
    const statefulSet = `/apis/apps/v1/namespaces/${namespaceOf('grown')}/statefulsets/member`;
    await eventually(() => send('GET', statefulSet), 'the first node has started');
    entries.set('grown', true);
    await applyConsortium();
    await expect.poll(() => recordOf('grown'), SOON).toMatchObject({ tenant: true, peers: ['QuorumNode/member'] });

    const second = member('grown');
    await apply({ ...second, metadata: { ...second.metadata, name: 'second' } });
    const stalled = () => conditionOf(custom('grown', 'quorumnodes/second'), 'Stalled');
    await expect.poll(stalled, SOON).toMatchObject({ reason: 'OrganizationIsTenant' });
    expect(await send('GET', core('grown', '/secrets/second-nodekey'))).toBeUndefined();
    const names = async () =>
      (await directory()).find(({ name }) => name === 'grown').nodes.map(({ name }: Manifest) => name);
    expect(await names()).toEqual(['member']);

    entries.set('grown', false);
    await applyConsortium();
    await expect.poll(names, SOON).toEqual(['member', 'second']);
  });

  it("leaves without a write in any other namespace but its host's", async () => {
    await join('quiet');
    const start = plane.writes().length;
    await leave('quiet');
    await expect
      .poll(async () => (await status()).departed?.some(({ name }: Manifest) => name === 'quiet'), SOON)
      .toBeFalsy();
    const writes = plane.writes().slice(start);
    const written = writes.filter(({ user, resource }) => user === OPERATOR_USER && resource === 'configmaps');
    const others = written.map(({ namespace }) => namespace).filter((one) => one !== namespaceOf('quiet'));
    expect(new Set(others)).toEqual(new Set([namespaceOf('alpha')]));
  });

  it('is listed with its consent and namespace if only its entry is removed, and a successor gets a warning', async () => {
    await join('hasty');
    entries.delete('hasty');
    await applyConsortium();
    const remains = ['Namespace platform-hasty', 'QuorumNode platform-alpha/member'];
    await expect.poll(async () => (await status()).departed, SOON).toContainEqual({ name: 'hasty', remains });
    expect(await conditionOf(CONSORTIUM, 'DeparturesComplete')).toMatchObject({ reason: 'OrganizationRemains' });

    await join('hasty');
    const events = async () => (await send('GET', '/api/v1/events?fieldSelector=reason=OrganizationRemains')).items;
    await expect
      .poll(events, SOON)
      .toContainEqual(expect.objectContaining({ message: expect.stringMatching(/hasty was added/) }));
  });
});
