/**
 * Installs the output of `npm run release` on a cluster with tainted nodes, a private registry, another domain and DNS,
 * a required label, and a deny-all NetworkPolicy in each new namespace. GoQuorum is real, Tessera is the stand-in, and
 * Postgres is Debian's build.
 */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { CoreEvent, Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { startRegistry, type TestRegistry } from '@quorum-operator/common/test/programs/registry.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { getField, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { localObstacle } from '@quorum-operator/tools/cluster/local/cluster.ts';
import {
  applyManifests,
  EXAMPLE,
  type Images,
  imageOf,
  namespace,
  OPERATOR_NAMESPACE,
  REPOSITORY,
} from '@quorum-operator/tools/demo/install.ts';
import {
  applyExample,
  CLIENT_NAMESPACE,
  CONSORTIUM,
  ORGANIZATIONS,
  organizationNamespace,
  waitReady,
} from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { pushImages } from '@quorum-operator/tools/images/push.ts';
import type { Release } from '@quorum-operator/tools/release/release.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import { failingOf, failingRows, liveReport } from '../src/scenario/live-checklist.ts';
import { readPayloads, sendPayloads } from '../src/scenario/private-payloads.ts';
import {
  DNS,
  EXEMPT_NAMESPACES,
  generatedDenyAll,
  openRestrictiveCluster,
  POOL,
  PULL_SECRET,
  pullSecrets,
  REQUIRED_LABEL,
} from '../src/scenario/restrictive-cluster.ts';
import { ALPHA, BRAVO, statusOf } from '../src/scenario/tessera-nodes.ts';

const { GOQUORUM_BIN, QUORUM_NIGHTLY, QUORUM_E2E_CLUSTER, QUORUM_E2E_KEEP } = process.env;
const possible = QUORUM_NIGHTLY === '1' && Boolean(GOQUORUM_BIN) && localObstacle() === undefined;
const CLUSTER_NAME = QUORUM_E2E_CLUSTER ?? 'unfriendly';

const EXAMPLE_NAMESPACES = [...ORGANIZATIONS.map(organizationNamespace), CLIENT_NAMESPACE];

const DNS_RULE = {
  to: [
    {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': DNS.namespace } },
      podSelector: { matchLabels: DNS.labels },
    },
  ],
  ports: ['UDP', 'TCP'].map((protocol) => ({ port: DNS.port, protocol })),
};

describe.skipIf(!possible)('a release on a restrictive cluster (QUORUM_NIGHTLY=1, GOQUORUM_BIN, root on Linux)', () => {
  const output = consoleOutput();
  let registry: TestRegistry;
  let folder: string;
  let release: Release;
  let images: Images;
  let cluster: Cluster;
  let issuers: Map<string, Issuer>;

  const list = async <T = KubeObject>(...args: string[]): Promise<T[]> =>
    JSON.parse((await cluster.kubectl(['get', ...args, '--all-namespaces', '-o', 'json'])).stdout).items;
  const remove = async () => (await findCluster(CLUSTER_NAME))?.down();

  /** The values describe the platform and replace the official images, which this cluster cannot pull. */
  const install = async (more: object = {}) => {
    const values = {
      replicas: 1,
      images: {
        quorum: imageOf(images, 'fixture-goquorum'),
        tessera: imageOf(images, 'fixture-tessera'),
        postgres: imageOf(images, 'fixture-postgres'),
      },
      podDefaults: {
        labels: { [REQUIRED_LABEL]: 'payments' },
        nodeSelector: { [POOL.key]: POOL.value },
        tolerations: [{ ...POOL, effect: 'NoSchedule' }],
        imagePullSecrets: [{ name: PULL_SECRET }],
      },
      ...more,
    };
    const file = join(folder, 'values.json');
    await writeFile(file, JSON.stringify(values));
    const chart = [release.chart.url, '--version', release.chart.version];
    const login = ['--registry-config', registry.authFile, '--ca-file', registry.caFile];
    const rest = ['-n', OPERATOR_NAMESPACE, '--values', file, '--wait', '--timeout', '5m'];
    await cluster.helm(['upgrade', '--install', 'quorum-operator', ...chart, ...login, ...rest], {
      timeoutMs: 330_000,
    });
  };

  beforeAll(async () => {
    await remove();
    await ensureSystemPrograms(['podman', 'mmdebstrap'], output.line);
    registry = await startRegistry(output.line);
    folder = await mkdtemp(join(tmpdir(), 'quorum-release-'));
    const prefix = `${registry.host}/quorum`;
    await run('npm', ['run', 'release', '--', '--registry', prefix, '--out', folder], {
      cwd: REPOSITORY,
      env: { ...process.env, ...registry.env },
      timeoutMs: 1_500_000,
    });
    release = JSON.parse(await readFile(join(folder, 'release.json'), 'utf8'));
    output.line(`released ${release.chart.url}`);
    const [client, ...fixtures] = await buildImages({
      targets: ['fixture-client', 'fixture-goquorum', 'fixture-tessera', 'fixture-postgres'],
      goquorumBinary: GOQUORUM_BIN,
      log: output.line,
    });
    const pushed = await pushImages(fixtures, prefix, output.line, registry.env);
    images = new Map([client!, ...pushed].map((image) => [image.name, image]));
    cluster = await openRestrictiveCluster(
      CLUSTER_NAME,
      registry,
      { name: client!.image, file: client!.file },
      output.line,
    );
    await applyManifests(cluster, [namespace(OPERATOR_NAMESPACE), generatedDenyAll(OPERATOR_NAMESPACE)]);
    await applyManifests(cluster, await pullSecrets(registry, [OPERATOR_NAMESPACE]));
  }, 2_400_000);

  afterAll(async () => {
    if (QUORUM_E2E_KEEP === '1') return;
    await remove();
    await registry?.stop();
    if (folder) await rm(folder, { recursive: true, force: true });
  });

  test('the cluster refuses a pod without the label, and a pull without the Secret', async () => {
    const image = imageOf(images, 'fixture-postgres');
    const placed = { nodeSelector: { [POOL.key]: POOL.value }, tolerations: [{ operator: 'Exists' }] };
    const pod = (podLabels: object) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'probe', namespace: 'default', labels: podLabels },
      spec: { ...placed, containers: [{ name: 'probe', image }] },
    });
    await expect(applyManifests(cluster, [pod({})])).rejects.toThrow(`every pod needs the label ${REQUIRED_LABEL}`);
    await applyManifests(cluster, [pod({ [REQUIRED_LABEL]: 'test' })]);
    const state = ['get', 'events', '-n', 'default', '--field-selector=reason=Failed', '-o', 'jsonpath={..message}'];
    await expect
      .poll(async () => (await cluster.kubectl(state)).stdout, { timeout: 60_000, interval: 1_000 })
      .toMatch(/401 Unauthorized|no basic auth credentials/);
    await cluster.kubectl(['delete', 'pod', 'probe', '-n', 'default']);
  }, 120_000);

  test('without a DNS rule, the status of a node, a Tessera and a signer names the Helm value to set', async () => {
    await install();
    const example = parseAllDocuments(await readFile(EXAMPLE, 'utf8')).map((document) => document.toJS());
    await applyManifests(
      cluster,
      example.filter((one) => one?.kind === 'Namespace'),
    );
    await applyManifests(cluster, EXAMPLE_NAMESPACES.map(generatedDenyAll));
    await cluster.kubectl(['apply', '-f', join(REPOSITORY, 'examples', 'client-egress.yaml')]);
    issuers = await applyExample(cluster);
    await applyManifests(cluster, await pullSecrets(registry, ORGANIZATIONS.map(organizationNamespace)));
    const resources = ['quorumnode/alpha-validator', 'tesseranode/alpha-tessera', 'hsmsigner/alpha-signer'];
    const path = '{range .items[*]}{.status.conditions[?(@.type=="DnsReachable")].message}{"\\n"}{end}';
    const messages = async () => (await getField(cluster, [...resources, '-n', ALPHA], path)).trim().split('\n');
    await expect
      .poll(messages, { timeout: 420_000, interval: 3_000 })
      .toEqual(resources.map(() => expect.stringContaining('networkPolicy.dns')));
  }, 780_000);

  test('the network becomes Ready once networkPolicy.dns is set', async () => {
    await install({ networkPolicy: { dns: [DNS_RULE] } });
    await waitReady(cluster, output, 600);
    const { url } = await statusOf(cluster, { name: 'alpha-tessera', namespace: ALPHA });
    expect(url).toContain(`.svc.${DNS.domain}:`);
  }, 960_000);

  test('a private transaction is signed in the HSM and reaches the other organization', async () => {
    const at = (organization: string, user: string) => {
      return { cluster, images, issuer: issuers.get(organization)!, user, node: `${organization}-member` };
    };
    const { publicKeys } = await statusOf(cluster, { name: 'bravo-tessera', namespace: BRAVO });
    const [sent] = await sendPayloads(at('alpha', 'alice'), ['0xc0ffee'], publicKeys!);
    expect(await readPayloads(at('bravo', 'bob'), [sent!.digest])).toEqual(['0xc0ffee']);
  }, 420_000);

  test('a backup passes its restore test', async () => {
    const volume = await BackupVolume.open(cluster, 'alpha');
    onTestFinished(() => volume.close());
    const { contents } = await volume.create('alpha-backup', 300);
    const expected = ['NodeKeys', 'TesseraKeys', 'TesseraDatabase', 'SignerToken', 'SignerDatabase', 'AuditLog'];
    expect(contents).toEqual(expect.arrayContaining(expected));
  }, 360_000);

  test('no pod or Job was refused, and all run in the pool', async () => {
    const isInProductNamespace = ({ metadata }: KubeObject) =>
      ![...EXEMPT_NAMESPACES, 'default'].includes(metadata.namespace!);
    const refused = (await list<CoreEvent>('events', '--field-selector=reason=FailedCreate')).filter(
      isInProductNamespace,
    );
    expect(refused.map(({ message }) => message).filter((message) => message!.includes(REQUIRED_LABEL))).toEqual([]);
    const pods = (await list<Pod>('pods')).filter(isInProductNamespace).filter(({ spec }) => spec.nodeName);
    const pool = (await list('nodes', '-l', POOL.key)).map(({ metadata }) => metadata.name);
    expect(new Set(pods.map(({ spec }) => spec.nodeName))).toEqual(new Set(pool));
    const used = pods.flatMap(({ spec }) => [...(spec.initContainers ?? []), ...spec.containers]);
    const { operator, softhsm, 'signer-sidecar': sidecar } = release.images;
    expect(used.map(({ image }) => image)).toEqual(expect.arrayContaining([operator, sidecar, softhsm]));
  });

  test('the four validators, each in its own namespace, are spread over both zones', async () => {
    const validators = await list<Pod>('pods', '-l', `${labels.role}=validator`);
    const byNode = Map.groupBy(validators, ({ spec }) => spec.nodeName);
    expect([...byNode.values()].map(({ length }) => length)).toEqual([2, 2]);
  });

  test('no checklist control fails because of the platform', async () => {
    const failing = async () => failingRows(failingOf(await liveReport(cluster, CONSORTIUM), { relaxed: false }));
    await expect.poll(failing, { timeout: 180_000, interval: 3_000 }).toEqual({});
    expect((await liveReport(cluster, CONSORTIUM))?.controls.length).toBeGreaterThan(0);
  }, 200_000);

  test("the operator has its own deny-all policies, and has not changed the platform's", async () => {
    const named = (name: string) => list('networkpolicies', `--field-selector=metadata.name=${name}`);
    const generated = (await named('default-deny')).map(({ metadata }) => [
      metadata.namespace,
      metadata.generation,
      metadata.labels,
    ]);
    expect(generated).toEqual(
      [...EXAMPLE_NAMESPACES, OPERATOR_NAMESPACE].map((name) => [name, 1, { [labels.managedBy]: 'kyverno' }]),
    );
    const own = await named('quorum-operator-default-deny');
    expect(own.map(({ metadata }) => metadata.namespace)).toEqual(ORGANIZATIONS.map(organizationNamespace));
  });

  test('host.rpc-firewall fails while the probe may reach only the API server', async () => {
    const allow = (rule: object) =>
      mergePatch(cluster, ['networkpolicy', 'quorum-outsider', '-n', OPERATOR_NAMESPACE], { spec: { egress: [rule] } });
    const failing = async () =>
      JSON.stringify(failingRows(failingOf(await liveReport(cluster, CONSORTIUM), { relaxed: false })));
    await allow({ ports: [{ port: 443 }, { port: 6443 }] });
    await expect.poll(failing, { timeout: 180_000, interval: 3_000 }).toContain('host.rpc-firewall');
    await allow({});
    await expect.poll(failing, { timeout: 180_000, interval: 3_000 }).toBe('{}');
  }, 400_000);
});
