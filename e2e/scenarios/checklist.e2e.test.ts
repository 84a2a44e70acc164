/**
 * Tests the example's checklist on a cluster: expected failures, injected faults, their repair, and the signed report.
 * Faults are injected together, each into a different object, so that one wait covers them all.
 */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitForCrds } from '@quorum-operator/common/test/established-crds.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { PROBE_REQUEST_ANNOTATION } from '@quorum-operator/operator/controllers/checklist/probes/ingress-probe.ts';
import { getField, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, imageOf, OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM, organizationNamespace, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { relaxedInDevelopment } from '../src/checklist/development.ts';
import { BREAK_GLASS, declareEmergency, endEmergency } from '../src/scenario/break-glass.ts';
import { quorum, quorumInClusterNetwork } from '../src/scenario/kubectl-quorum.ts';
import {
  type ExpectedRow,
  type FailingRow,
  failingOf,
  failingRows,
  lateRows,
  liveReport,
  unmetRows,
} from '../src/scenario/live-checklist.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import { RULES_KIND } from '../src/scenario/prometheus-crds.ts';
import {
  hasCluster,
  hasGoQuorum,
  isLocal,
  openSharedCluster,
  runsSlowScenarios,
} from '../src/scenario/shared-cluster.ts';
import { stopEnforcingPolicies } from '../src/scenario/unenforced-policies.ts';

const ALPHA = organizationNamespace('alpha');
const BRAVO = organizationNamespace('bravo');
const DELTA_NAMESPACE = organizationNamespace('delta');
/** Bindings of the policies that refuse exec and nodes/proxy. */
const BINDINGS = ['quorum-operator-remote-management', 'quorum-operator-nodes-proxy'].map(
  (name) => `validatingadmissionpolicybinding/${name}`,
);
const DELTA = 3;

const OPEN_POLICY = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'e2e-everything', namespace: ALPHA },
  spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ingress: [{}], egress: [{}] },
};

const MEMBER_WITHOUT_JWKS = {
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'QuorumNode',
  metadata: { name: 'bravo-new', namespace: BRAVO },
  spec: {
    consortiumRef: { name: CONSORTIUM },
    organization: 'bravo',
    environment: 'Development',
    role: 'Member',
    rpc: { issuers: [{ issuer: 'https://login.example', jwksConfigMapRef: { name: 'missing', key: 'jwks.json' } }] },
    storage: { size: '1Gi' },
  },
};

const rules = (alerts: readonly string[]) => ({
  apiVersion: 'monitoring.coreos.com/v1',
  kind: 'PrometheusRule',
  metadata: { name: 'quorum', namespace: OPERATOR_NAMESPACE },
  spec: { groups: [{ name: 'quorum', rules: alerts.map((alert) => ({ alert, expr: 'vector(0)' })) }] },
});
const ALERTS = ['QuorumChainStalled', 'QuorumProposerMissesTurns', 'QuorumValidatorSetDiffers'];

/** The operator cannot observe that Prometheus loads the rules, so the control needs an attestation. */
const ALERTS_ATTESTATION = {
  control: 'logs.alerts',
  url: 'https://documents.example/alerts',
  sha256: 'c'.repeat(64),
  by: 'The operators of the platform',
  date: '2026-01-01',
  expires: '2999-12-31',
};

/** Expected results after the faults are injected. The test adds what the example lacks: delta's jurisdictions. */
const BROKEN: readonly ExpectedRow[] = [
  { id: 'host.no-remote-management', verdict: 'Fail', reason: / exec, nodes\/proxy$/ },
  { id: 'tessera.no-root', name: 'bravo-tessera', verdict: 'Fail', reason: /\bexec\b/ },
  { id: 'host.rpc-firewall', name: 'alpha-member', verdict: 'Fail', reason: /port .*8443/ },
  { id: 'tessera.segment', name: 'alpha-tessera', verdict: 'Fail', reason: /port .*9101/ },
  { id: 'tessera.firewall', name: 'alpha-tessera', verdict: 'Fail', reason: /reaches API server/ },
  { id: 'host.hardened', name: 'bravo-member', verdict: 'Fail', reason: /debug/ },
  { id: 'tessera.immutable-upgrades', name: 'bravo-member', verdict: 'Fail', reason: /in place/ },
  { id: 'logs.alerts', verdict: 'Fail', reason: /(?<!,) QuorumChainStalled$/ },
  {
    id: 'consortium.geography',
    name: 'delta-validator',
    verdict: 'Fail',
    reason: /outside/,
  },
  // Untouched objects keep their verdicts.
  { id: 'host.rpc-firewall', name: 'bravo-member', verdict: 'Pass' },
  { id: 'host.hardened', name: 'alpha-member', verdict: 'Pass' },
  { id: 'tessera.segment', name: 'bravo-tessera', verdict: 'Pass' },
];

const REPAIRED: readonly ExpectedRow[] = [
  { id: 'host.no-remote-management', verdict: 'Pass' },
  { id: 'tessera.no-root', verdict: 'Pass' },
  { id: 'host.rpc-firewall', verdict: 'Pass' },
  { id: 'tessera.segment', verdict: 'Pass' },
  { id: 'tessera.firewall', verdict: 'Pass' },
  { id: 'host.hardened', verdict: 'Pass' },
  { id: 'tessera.immutable-upgrades', name: 'bravo-member', verdict: 'Fail', reason: /pinned/ },
  { id: 'logs.alerts', verdict: 'Attested' },
  { id: 'consortium.geography', name: 'delta-validator', verdict: 'Pass' },
];

const inOrder = (rows: readonly FailingRow[]) =>
  rows.toSorted((a, b) => a.id.localeCompare(b.id) || a.name.localeCompare(b.name));

describe.skipIf(!hasCluster())("the example's checklist on a real cluster", () => {
  let cluster: Cluster;
  let images: Images;
  let issuers: Map<string, Issuer>;
  let kubeNode: string;
  let region: string;
  let directory: string;
  const repairs: (() => Promise<unknown>)[] = [];

  const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
  const report = () => liveReport(cluster, CONSORTIUM);
  const becomes = (expected: readonly ExpectedRow[]) =>
    withRepeatedProbes(() =>
      expect.poll(async () => unmetRows(await report(), expected), { timeout: 300_000, interval: 3_000 }).toEqual([]),
    );
  /** The operator probes only after a change and does not repeat a probe that timed out, so request one every 90 s. */
  const withRepeatedProbes = async (wait: () => Promise<void>) => {
    const requestProbe = () =>
      cluster.kubectl([
        'annotate',
        'consortium',
        CONSORTIUM,
        `${PROBE_REQUEST_ANNOTATION}=${performance.now()}`,
        '--overwrite',
      ]);
    const timer = setInterval(() => void requestProbe().catch(() => undefined), 90_000);
    await wait().finally(() => clearInterval(timer));
  };
  const patchJurisdictions = (op: 'add' | 'remove', value?: string[]) => {
    const patch = [{ op, path: `/spec/organizations/${DELTA}/jurisdictions`, value }];
    return kubectl('patch', 'consortium', CONSORTIUM, '--type=json', '-p', JSON.stringify(patch));
  };
  const setRegion = (value: string) =>
    kubectl('label', 'node', kubeNode, `topology.kubernetes.io/region=${value}`, '--overwrite');

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    issuers = await onlyExample(cluster);
    directory = await mkdtemp(join(tmpdir(), 'checklist-'));
    const pod = ['get', 'pod', 'delta-validator-0', '-n', DELTA_NAMESPACE, '-o'];
    kubeNode = await kubectl(...pod, 'jsonpath={.spec.nodeName}');
    region = await getField(cluster, ['node', kubeNode], '{.metadata.labels.topology\\.kubernetes\\.io/region}');
  }, 900_000);

  // Undo all faults so that they do not affect the next scenario.
  afterAll(async () => {
    for (const repair of repairs.reverse()) await repair();
    if (repairs.length > 0) {
      const output = ['-o', 'jsonpath={.spec.affinity.nodeAffinity}{.status.phase}'];
      const pod = () =>
        kubectl('get', 'pod', 'delta-validator-0', '-n', DELTA_NAMESPACE, '--ignore-not-found', ...output);
      await vi.waitFor(async () => expect(await pod()).toBe('Running'), { timeout: 180_000, interval: 2_000 });
      await waitReady(cluster, consoleOutput(), 300);
    }
    if (directory !== undefined) await rm(directory, { recursive: true, force: true });
  }, 600_000);

  test('fails exactly the controls that Development relaxes on a healthy cluster', async () => {
    const failing = async () => {
      const found = await report();
      const rows = (relaxed: boolean) => failingOf(found, { relaxed });
      return { relaxed: inOrder(rows(true)), faults: failingRows(rows(false)) };
    };
    await withRepeatedProbes(() =>
      expect.poll(failing, { timeout: 420_000, interval: 3_000 }).toEqual({
        relaxed: inOrder(relaxedInDevelopment({ goQuorum: hasGoQuorum() })),
        faults: {},
      }),
    );
  }, 440_000);

  test.skipIf(!runsSlowScenarios())(
    'names a member that cannot start as the one cause of unknown controls (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      await applyManifests(cluster, [MEMBER_WITHOUT_JWKS]);
      const remove = () => kubectl('delete', 'quorumnode', 'bravo-new', '-n', BRAVO, '--ignore-not-found');
      repairs.push(remove);
      const causes = async () => (await report())?.causes?.map(({ object }) => object);
      await expect.poll(causes, { timeout: 120_000, interval: 2_000 }).toEqual([`QuorumNode/${BRAVO}/bravo-new`]);
      await vi.waitFor(
        async () => {
          const table = await kubectl('get', 'checklistreport', CONSORTIUM, '--no-headers');
          const [, pass, fail, unknown, notRequired] = table.split(/\s+/);
          expect(fail).toBe('0');
          const counts = new RegExp(`${pass} controls pass, 0 fail, ${unknown} are unknown, .*${notRequired} are not`);
          const { stdout } = await quorum(cluster, 'status');
          expect(stdout).toMatch(counts);
          expect(stdout).toContain(`Hides ${unknown} checklist controls`);
          expect(stdout.split('Problems:')[1]?.match(/\w+\.md/g)).toEqual(['JwksNotFound.md']);
          expect((await quorum(cluster, 'checklist', CONSORTIUM)).stdout).toMatch(counts);
          const about = ['--field-selector', 'involvedObject.name=bravo-new', '-o', 'jsonpath={.items[*].reason}'];
          expect((await kubectl('get', 'events', '-n', BRAVO, ...about)).match(/Control\w+/g)).toEqual([
            'ControlsUnknown',
          ]);
        },
        { timeout: 60_000, interval: 3_000 },
      );
      await remove();
      await expect.poll(causes, { timeout: 120_000, interval: 2_000 }).toBeUndefined();
    },
    330_000,
  );

  test('reports each fault on its object within a minute, with a reason, and clears it after the repair', async () => {
    await patchJurisdictions('add', [region]);
    repairs.push(() => patchJurisdictions('remove'));
    const attest = (attestations: object[] | null) =>
      mergePatch(cluster, ['consortium', CONSORTIUM], { spec: { attestations } });
    await attest([ALERTS_ATTESTATION]);
    repairs.push(() => attest(null));
    await applyManifests(cluster, [RULES_KIND]);
    repairs.push(() => kubectl('delete', 'crd', RULES_KIND.metadata.name, '--ignore-not-found'));
    await waitForCrds((args) => cluster.kubectl(args));
    // The API server serves the kind shortly after it reports Established.
    await vi.waitFor(() => applyManifests(cluster, [rules(ALERTS)]), { timeout: 60_000, interval: 1_000 });
    await becomes([
      { id: 'logs.alerts', verdict: 'Attested' },
      { id: 'consortium.geography', name: 'delta-validator', verdict: 'Pass' },
    ]);
    await waitReady(cluster, consoleOutput(), 300);

    const bindings = await kubectl('get', ...BINDINGS, '-o', 'json');
    const restoreBindings = () =>
      cluster.kubectl(['apply', '--server-side', '--force-conflicts', '--field-manager=helm', '-f', '-'], {
        input: withoutServerMetadata(bindings),
      });
    const emergency = await declareEmergency(cluster, 'faults are put in, to see that they are seen');
    repairs.push(() => endEmergency(cluster, emergency));
    const since = new Map<string, number>();
    const recordFaultTime = (...controls: readonly string[]) => {
      for (const id of controls) since.set(id, Date.now());
    };
    await kubectl('delete', ...BINDINGS);
    recordFaultTime('host.no-remote-management', 'tessera.no-root');
    repairs.push(restoreBindings);
    await applyManifests(cluster, [OPEN_POLICY], BREAK_GLASS);
    recordFaultTime('host.rpc-firewall', 'tessera.segment', 'tessera.firewall');
    const closePolicy = () =>
      kubectl('delete', 'networkpolicy', 'e2e-everything', '-n', ALPHA, '--ignore-not-found', ...BREAK_GLASS);
    repairs.push(closePolicy);
    await addDebugContainer(cluster, imageOf(images, 'signer-sidecar'));
    recordFaultTime('host.hardened', 'tessera.immutable-upgrades');
    await applyManifests(cluster, [rules(ALERTS.slice(1))]);
    recordFaultTime('logs.alerts');
    repairs.push(() => setRegion(region));
    await setRegion('elsewhere');
    recordFaultTime('consortium.geography');
    await becomes(BROKEN);
    const broken = await report();
    expect(BROKEN.flatMap((expected) => lateRows(broken, [expected], since.get(expected.id)!))).toEqual([]);
    const events = await kubectl('get', 'events', '-A', '--field-selector', 'reason=ControlFailed', '-o', 'json');
    // The operator merges more than ten failures in one reconcile into a single event.
    expect(events).toMatch(/host\.hardened(: [^"]*debug| .{0,10}Pass.{1,10}Fail)/);

    await setRegion(region);
    await applyManifests(cluster, [rules(ALERTS)]);
    await kubectl('delete', 'pod', 'bravo-member-0', '-n', BRAVO, '--wait=false', ...BREAK_GLASS);
    await closePolicy();
    await restoreBindings();
    await endEmergency(cluster, emergency);
    await becomes(REPAIRED);
  }, 900_000);

  test.skipIf(!isLocal() || !runsSlowScenarios())(
    'fails all dependent controls promptly once one finds NetworkPolicies unenforced (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const rows = (verdict: 'Pass' | 'Fail'): ExpectedRow[] => [
        { id: 'tessera.firewall', name: 'alpha-tessera', verdict },
        { id: 'host.rpc-firewall', name: 'alpha-member', verdict },
        { id: 'host.rpc-firewall', name: 'delta-validator', verdict },
      ];
      // Unlike `becomes`, this does not request probes.
      const shows = (expected: ExpectedRow[]) =>
        expect.poll(async () => unmetRows(await report(), expected), { timeout: 180_000, interval: 1_000 }).toEqual([]);
      await becomes(rows('Pass'));
      const enforce = await stopEnforcingPolicies(cluster);
      try {
        await shows(rows('Fail').slice(0, 1));
        const noticed = Date.now();
        await shows(rows('Fail'));
        expect(lateRows(await report(), rows('Fail'), noticed)).toEqual([]);
      } finally {
        enforce();
      }
      await shows(rows('Pass'));
    },
    900_000,
  );

  test('kubectl quorum checklist prints the report as text or JSON and sets the exit code', async () => {
    const text = await quorum(cluster, 'checklist', CONSORTIUM, '--exit-code');
    expect(text.code).toBe(1);
    expect(text.stdout).toContain('consortium.bft');
    expect(text.stdout.trimEnd().split('\n').length).toBeLessThanOrEqual(90);
    const one = ['--control', 'client.tls', '--exit-code', '-o', 'json'];
    // A node that has just restarted is checked again within 30 s.
    const json = await vi.waitFor(
      async () => {
        const result = await quorum(cluster, 'checklist', CONSORTIUM, ...one);
        expect(result.code, result.stderr).toBe(0);
        return result;
      },
      { timeout: 90_000, interval: 3_000 },
    );
    expect(JSON.parse(json.stdout).controls.map(({ id }: { id: string }) => id)).toEqual(['client.tls']);
  }, 120_000);

  test.skipIf(!isLocal())(
    'an HSM-signed report verifies with only the file and the public key, and fails after one changed byte',
    async () => {
      const file = (name: string) => join(directory, name);
      const address = await getField(cluster, ['pod', 'alpha-validator-0', '-n', ALPHA], '{.status.podIP}');
      const ca = await getField(cluster, ['cm', 'organization-ca', '-n', ALPHA], '{.data.ca\\.crt}');
      const token = await issuers.get('alpha')!.token('auditor', 'reports:sign');
      await writeFile(file('ca.crt'), ca);
      await writeFile(file('token'), token, { mode: 0o600 });
      const page = file('page.html');
      const gateway = ['--url', `https://${address}:8443`, '--tls-server-name', `alpha-validator.${ALPHA}.svc`];
      const credentials = ['--ca-file', file('ca.crt'), '--token-file', file('token')];
      const signed = ['-o', 'html', '--to', page, '--sign'];
      const created = await quorumInClusterNetwork(
        cluster,
        directory,
        'checklist',
        CONSORTIUM,
        ...signed,
        ...gateway,
        ...credentials,
      );
      expect(created.code, created.stderr).toBe(0);

      const key = await kubectl(
        ...['get', 'hsmsigner', 'alpha-signer', '-n', ALPHA, '-o', 'jsonpath={.status.service.publicKey}'],
      );
      const verified = await quorum(undefined, 'checklist', 'verify', page, '--key', key);
      expect(verified.code, verified.stdout + verified.stderr).toBe(0);
      const bytes = await readFile(page);
      const at = bytes.indexOf('Fail');
      bytes[at] = 'P'.charCodeAt(0);
      await writeFile(page, bytes);
      const changed = await quorum(undefined, 'checklist', 'verify', page, '--key', key);
      expect(changed.code, changed.stdout).toBe(1);
    },
    120_000,
  );
});

function withoutServerMetadata(list: string): string {
  const { items } = JSON.parse(list) as { items: { metadata: object }[] };
  const cleaned = items.map((item) => {
    const { name, labels, annotations } = item.metadata as Record<string, unknown>;
    return { ...item, metadata: { name, labels, annotations } };
  });
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items: cleaned });
}

async function addDebugContainer(cluster: Cluster, image: string): Promise<void> {
  const target = ['debug', 'pod/bravo-member-0', '-n', BRAVO, '-c', 'e2e-debugger', '--profile=restricted'];
  const program = ['--', 'node', '-e', 'setTimeout(() => {}, 600_000)'];
  const from = [`--image=${image}`, '--image-pull-policy=IfNotPresent'];
  await cluster.kubectl([...target, ...from, ...BREAK_GLASS, ...program]);
}
