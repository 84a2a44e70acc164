/**
 * Tests a signer whose PKCS#11 module needs a daemon, from the first check to a signed transaction. p11-kit and SoftHSM
 * stand in for the vendor's software.
 */
import { readFile } from 'node:fs/promises';
import { type CheckReport, HOLD_KEYS_ANNOTATION } from '@quorum-operator/common/contracts/signer-check.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, EXAMPLE, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { applyExample, CONSORTIUM, organizationCa } from '@quorum-operator/tools/demo/network.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { p11KitModule } from '../fixtures/p11-kit/image.ts';
import { makeRemoteTokens, type RemoteTokens } from '../fixtures/remote-hsm/tokens.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import {
  DATABASE_NAMESPACE,
  LOGIN_SECRET,
  passwordSpec,
  removePayloadDatabase,
  startPayloadDatabase,
} from '../src/scenario/payload-database.ts';
import { hasCluster, openSharedCluster } from '../src/scenario/shared-cluster.ts';

const [NAMESPACE, SIGNER, NODE] = ['demo-alpha', 'alpha-signer', 'alpha-validator'];

describe.skipIf(!hasCluster() || process.env.QUORUM_NIGHTLY !== '1')('an HSM with a daemon (QUORUM_NIGHTLY=1)', () => {
  let cluster: Cluster;
  let images: Images;
  let issuer: Issuer;
  let tokens: RemoteTokens;
  let libraries: string[];

  const kubectl = async (...args: string[]) => (await cluster.kubectl([...args, '-n', NAMESPACE])).stdout;
  const secret = (name: string, content: object) =>
    applyManifests(cluster, [
      { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: NAMESPACE }, ...content },
    ]);
  const check = (...flags: string[]) =>
    quorum(cluster, 'signer', 'check', '--signer', SIGNER, '-n', NAMESPACE, ...flags);
  const ready = (resource: string) =>
    kubectlWithin(cluster, 420, ['wait', resource, '-n', NAMESPACE, '--for=condition=Ready']);
  const send = () => sendTransactions(cluster, images, issuer, [{ user: 'alice', node: NODE, count: 1 }]);

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    await removeNetworks(cluster);
    tokens = await makeRemoteTokens();
    const { image, module } = await p11KitModule('hsm-client');
    ({ libraries } = module);
    await cluster.loadImages([image]);
    const example = parseAllDocuments(await readFile(EXAMPLE, 'utf8')).map((document) => document.toJS());
    const changed = (name: string, spec: object, annotations = {}) => {
      const manifest = example.find(({ metadata }) => metadata.name === name);
      return { ...manifest, metadata: { ...manifest.metadata, annotations }, spec: { ...manifest.spec, ...spec } };
    };
    const signer = {
      module: { ...module, libraries: ['/usr/lib/libmisspelled.so'] },
      token: { label: 'accounts', service: { label: 'service' }, pinSecretRef: { name: 'hsm-pins' } },
      database: { postgres: passwordSpec },
    };
    const issuers = await applyExample(cluster, [
      ...example.filter(({ kind }) => kind === 'Namespace'),
      changed(CONSORTIUM, { validators: [{ organization: 'alpha', node: NODE }] }),
      changed(NODE, {}),
      changed(SIGNER, signer, { [HOLD_KEYS_ANNOTATION]: 'true' }),
    ]);
    issuer = issuers.get('alpha')!;
    await kubectl('wait', 'configmap/organization-ca', '--for=create', '--timeout=120s');
    await secret('hsm-client', { data: tokens.files });
    await secret('hsm-pins', { stringData: { ...tokens.pins, 'service-pin': 'a wrong PIN' } });
    await secret(LOGIN_SECRET, { stringData: { password: 'first' } });
    await startPayloadDatabase(cluster, {
      image: imageOf(images, 'fixture-postgres'),
      clients: await organizationCa(cluster, 'alpha'),
      beside: NAMESPACE,
      password: 'first',
    });
  }, 900_000);

  afterAll(async () => {
    if (!cluster) return;
    await removeNetworks(cluster);
    await removePayloadDatabase(cluster);
  });

  test('the signer check suggests fixes, tries a wrong PIN only once, and passes after the fixes', async () => {
    expect(await check()).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/FAIL +pod .*libmisspelled.so.*\n +To do: .*spec.module.libraries/),
    });
    await kubectl(
      'patch',
      'hsmsigner',
      SIGNER,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { module: { libraries } } }),
    );
    expect((await check()).stdout).toMatch(/FAIL +login +service +.*service-pin \(CKR_/);
    expect((await check()).stdout).toMatch(/FAIL +login +service +service-pin .*earlier/);

    await secret('hsm-pins', { stringData: tokens.pins });
    const { code, stdout } = await check('-o', 'json');
    const { findings } = JSON.parse(stdout) as CheckReport;
    expect([code, findings.filter(({ result }) => result !== 'pass')]).toEqual([0, []]);
    // The daemon does not keep the Job running, and no token Job has started.
    await kubectl('wait', `job/${SIGNER}-check`, '--for=condition=Complete', '--timeout=60s');
    expect(await kubectl('get', `job/${SIGNER}-token`, '--ignore-not-found')).toBe('');
  }, 900_000);

  test('the signer signs through the daemon, and the checklist inspects the daemon', async () => {
    await kubectl('annotate', 'hsmsigner', SIGNER, `${HOLD_KEYS_ANNOTATION}-`);
    await ready(`quorumnode/${NODE}`);
    expect((await send()).map(({ from }) => from.toLowerCase())).toEqual([tokens.address.toLowerCase()]);
    const expected = ['host.hardened', 'tessera.core-dumps'].map((id) => ({
      id,
      name: NODE,
      verdict: 'Pass' as const,
    }));
    const report = () => liveReport(cluster, CONSORTIUM);
    await expect
      .poll(async () => unmetRows(await report(), expected), { timeout: 180_000, interval: 3_000 })
      .toEqual([]);
    expect(JSON.stringify((await report())?.controls.find(({ id }) => id === 'host.hardened'))).toContain(
      'hsm-daemon uid 10006',
    );
    expect((await check()).stdout).toMatch(/PASS +separation +service +service-pin /);
  }, 900_000);

  test("Development's default SoftHSM passes the check too", async () => {
    const spec = {
      consortiumRef: { name: CONSORTIUM },
      organization: 'alpha',
      environment: 'Development',
      deletionPolicy: 'Delete',
    };
    const metadata = { name: 'default-module', namespace: NAMESPACE };
    await applyManifests(cluster, [{ apiVersion: 'quorum-operator.io/v1alpha1', kind: 'HsmSigner', metadata, spec }]);
    await ready(`hsmsigner/${metadata.name}`);
    const { stdout } = await quorum(cluster, 'signer', 'check', metadata.name, '-n', NAMESPACE);
    expect(stdout).toMatch(/passed.*failed: 0, warnings: 0, skipped: 0/);
  }, 600_000);

  test('the database password is rotated without a restart', async () => {
    const gateway = 'jsonpath={.status.initContainerStatuses[?(@.name=="door")].containerID}';
    const before = await kubectl('get', 'pod', `${NODE}-0`, '-o', gateway);
    const psql = async (input: string) => {
      const command = ['psql', '-h', '/data', '-U', 'tessera', '-qAt', '-v', 'ON_ERROR_STOP=1', 'postgres'];
      const args = ['exec', '-i', 'deployment/payloads', '-n', DATABASE_NAMESPACE, '--', ...command];
      return (await cluster.kubectl(args, { input })).stdout.trim();
    };
    const sessions = `FROM pg_stat_activity WHERE usename = '${passwordSpec.user}';`;
    await secret(LOGIN_SECRET, { stringData: { password: 'second' } });
    await psql(`ALTER ROLE ${passwordSpec.user} PASSWORD 'second'; SELECT pg_terminate_backend(pid, 5000) ${sessions}`);
    await expect.poll(() => psql(`SELECT count(*) > 0 ${sessions}`), { timeout: 180_000, interval: 2_000 }).toBe('t');
    await ready(`pod/${NODE}-0`);
    expect(await send()).toHaveLength(1);
    expect(await kubectl('get', 'pod', `${NODE}-0`, '-o', gateway)).toBe(before);
  }, 600_000);
});
