import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient, type Manifest, type Reply } from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { KNOWN_ARGUMENT, unknownArguments } from '@quorum-operator/operator/controllers/quorum-node/extra-args.ts';
import { normalizeCidr } from '@quorum-operator/operator/domain/workload/networking/cidr.ts';
import {
  implausibleGateway,
  implausibleResources,
  implausibleSize,
} from '@quorum-operator/operator/domain/workload/sizing/setting-warnings.ts';
import { testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const RANGES: readonly (readonly [written: string, normalized: string])[] = [
  ['10.0.8.5/24', '10.0.8.0/24'],
  ['10.120.0.0/12', '10.112.0.0/12'],
  ['010.009.0.5/032', '10.9.0.5/32'],
  ['10.10.0.0/0', '0.0.0.0/0'],
  ['2001:DB8::1/64', '2001:db8::/64'],
  ['2001:db8:abcd:12:1:2:3:4/50', '2001:db8:abcd::/50'],
  ['::1/0', '::/0'],
];

let server: ApiServer;
let api: ApiClient;
let policy: Manifest[];

const dryRun = (manifest: Manifest): Promise<Reply> =>
  api.create({ ...manifest, metadata: { name: 'any', namespace: 'default' } }, { query: { dryRun: 'All' } });
const values = (given: Record<string, unknown>): { args: string[] } => ({
  args: Object.entries(given).flatMap(([key, value]) => ['--set-json', `${key}=${JSON.stringify(value)}`]),
});

async function warnings(kind: string, spec: object): Promise<readonly string[]> {
  const reply = await dryRun(testMember('demo', kind, 'any', spec));
  expect(reply.status, reply.text).toBe(201);
  return reply.warnings;
}

/** Needs its own API server, with the validation of address ranges that is the default from Kubernetes 1.36. */
describe.skipIf(findHelm() === undefined)('typos, with helm', () => {
  beforeAll(async () => {
    server = await startApiServer({ name: 'typos', auditReads: false, featureGates: ['StrictIPCIDRValidation'] });
    api = new ApiClient(server.kubeconfig);
    await installCrds(api);
    policy = (await render()).filter(({ metadata }) => metadata.name === 'quorum-operator-typos');
    for (const manifest of policy) expect((await api.create(manifest)).text).not.toContain('Failure');
    const typo = { role: 'Member', extraArgs: ['--cahce=1'] };
    await until(async () => (await warnings('QuorumNode', typo)).length > 0, 'the policy is in force');
  });
  afterAll(async () => {
    api?.close();
    await server?.stop();
  });

  test.each([
    [{}, []],
    [{ resources: { requests: { cpu: 0, memory: '1Mi' }, limits: { cpu: '20m', memory: '128Mi' } } }, []],
    [{ resources: { limits: { cpu: 99, memory: 0 } }, storage: { size: '128Mi' } }, []],
    [{ resources: { requests: { cpu: 500, memory: '512m' } } }, ['requests.cpu', 'requests.memory']],
    [{ resources: { limits: { cpu: '2m', memory: '64Mi' } } }, ['limits.cpu', 'limits.memory']],
    [{ resources: { limits: { memory: '512Gi' } } }, ['limits.memory']],
    [{ gateway: { resources: { limits: { memory: '1Gi' } } }, rpc: { limits: { maxBodyBytes: 12 * 2 ** 20 } } }, []],
    [
      { gateway: { resources: { requests: { cpu: 500 }, limits: { memory: '64Mi' } } } },
      ['gateway.resources.requests.cpu', 'gateway.resources.limits.memory'],
    ],
    [{ rpc: { limits: { maxBodyBytes: 12 * 2 ** 20 + 1 } } }, ['maxBodyBytes']],
    [{ storage: { size: 10 } }, ['storage.size']],
    [{ storage: { size: '500m' } }, ['storage.size']],
    [{ extraArgs: ['--cache=512', '--snapshot=false', '--txpool.lifetime=3h'] }, []],
    [{ extraArgs: ['--cache=512', '--cahce=512'] }, ['--cahce']],
    [{ extraArgs: ['--cache=2G'] }, ['--cache']],
  ] as [Manifest, string[]][])('warns about %j at admission as the operator does', async (spec, fields) => {
    const expected = fields.map((field) => expect.stringContaining(field));
    expect(await warnings('QuorumNode', { role: 'Member', ...spec })).toEqual(expected);
    expect([
      ...implausibleResources('spec.resources', spec.resources),
      ...implausibleGateway(spec),
      ...implausibleSize('spec.storage.size', spec.storage?.size),
      ...unknownArguments(spec.extraArgs),
    ]).toEqual(expected);
  });

  test('has the same pattern of flags as the operator', () => {
    expect(policy[0].spec.variables.at(-1).expression).toContain(JSON.stringify(KNOWN_ARGUMENT));
  });

  test('warns about the other kinds, but not about a volume that is not created', async () => {
    const storage = { size: 10 };
    const keys = [{ name: 'default', secretRef: { name: 'key' } }];
    const postgres = { host: 'db.data.svc', name: 'd', user: 'u', certificate: {} };
    const module = { daemon: { command: ['/d'], resources: { requests: { memory: 32 }, limits: { memory: '32Mi' } } } };
    expect(await warnings('TesseraNode', { keys, storage, database: { embedded: {} } })).toHaveLength(1);
    expect(await warnings('TesseraNode', { keys, storage, database: { postgres } })).toEqual([]);
    expect(await warnings('QuorumNode', { role: 'Member', storage, adopt: { claimName: 'old' } })).toEqual([]);
    expect(await warnings('HsmSigner', { module, database: { provision: { storage } } })).toHaveLength(2);
    const small = { resources: { limits: { memory: '64Mi' } } };
    expect(await warnings('TesseraNode', { keys, database: { postgres }, sidecar: small })).toHaveLength(1);
    expect(
      await warnings('HsmSigner', { placement: 'Deployment', database: { postgres }, gateway: small }),
    ).toHaveLength(1);
    expect(await warnings('HsmSigner', {})).toEqual([]);
  });

  test.each([...RANGES, ['::ffff:10.0.8.5/120', '10.0.8.0/24'], ['fd00:00001::/064', 'fd00:1::/64']] as const)(
    'normalizes the range %s, which Kubernetes refuses, to %s',
    async (written, normalized) => {
      const allow = (cidr: string) => {
        const spec = { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr } }] }] };
        return dryRun({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', spec });
      };
      expect(normalizeCidr(written)).toBe(normalized);
      expect([(await allow(written)).status, (await allow(normalized)).status]).toEqual([422, 201]);
    },
  );

  test("normalizes the ranges in the chart's values", async () => {
    const to = [{ ipBlock: { cidr: '10.0.8.5/24', except: ['10.0.8.130/25'] } }];
    const objects = await render(
      values({
        networkPolicy: { apiServer: { cidrs: RANGES.map(([written]) => written) }, dns: [{ to }], metricsFrom: to },
        'issuerKeys.egress': [{ to, ports: [{ port: 443 }] }],
      }),
    );
    const rendered = objects.find(({ kind }) => kind === 'NetworkPolicy');
    expect((await dryRun(rendered)).text).not.toContain('Failure');
    expect(rendered.spec.egress[3].to).toEqual(RANGES.map(([, cidr]) => ({ ipBlock: { cidr } })));
    const { env } = objects.find(({ kind }) => kind === 'Deployment').spec.template.spec.containers[0];
    const rules = [{ to: [{ ipBlock: { cidr: '10.0.8.0/24', except: ['10.0.8.128/25'] } }] }];
    expect(env).toContainEqual({ name: 'DNS_RULES', value: JSON.stringify(rules) });
  });

  test.each([
    ['resources.limits.memory', '384m'],
    ['resources.limits.memory', 384],
    ['resources.limits.memory', 4_000_000],
    ['resources.requests.cpu', '50M'],
    ['resources.limits.cpu', '2Gi'],
  ])('refuses the value %s=%s', async (key, value) => {
    await expect(render(values({ [key]: value }))).rejects.toThrow(key);
  });

  test.each(['10.0.8.0/33', '10.0.8/24', '10.0.256.0/24'])('refuses the range %s as a value', async (range) => {
    await expect(render(values({ 'networkPolicy.apiServer.cidrs': [range] }))).rejects.toThrow(range);
  });

  test('accepts resources in bytes, and without limits', async () => {
    await render(values({ resources: { limits: { memory: 2 ** 30, cpu: 4000 } } }));
    await render(values({ 'resources.limits': null }));
  });
});
