/**
 * Follows docs/production.md with examples/production on a separate cluster, and expects no failing control.
 * Then breaks and repairs the controls that need several Kubernetes nodes or Production settings.
 */
import { existsSync } from 'node:fs';
import { appendFile, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { REQUEST_ANNOTATION } from '@quorum-operator/common/api/backup.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { localObstacle } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { layout } from '@quorum-operator/tools/cluster/local/layout.ts';
import { applyManifests, OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM, ORGANIZATIONS, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BREAK_GLASS, declareEmergency, endEmergency } from '../src/scenario/break-glass.ts';
import { CLUSTER_REF, removeClusterStandIn, startClusterStandIn } from '../src/scenario/cloudnativepg-stand-in.ts';
import { processesOf } from '../src/scenario/evidence.ts';
import { SENSORS } from '../src/scenario/intrusion-sensors.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import {
  type ExpectedRow,
  failingOf,
  failingRows,
  lateRows,
  liveReport,
  unmetRows,
} from '../src/scenario/live-checklist.ts';
import { COLLECTORS, collectedFiles } from '../src/scenario/log-collector.ts';
import { type NodeAgents, readyNodeAgents, restrictNodeAgents } from '../src/scenario/node-agents.ts';
import { DATABASE_NAMESPACE, labelledSpec, resizeDatabase } from '../src/scenario/payload-database.ts';
import { DEPLOYMENT_SIGNERS, KUBE_NODES, SPARE_CPU, TESSERA } from '../src/scenario/production.ts';
import { addTenant, followGuide, runStep, sendFirstTransaction } from '../src/scenario/production-guide.ts';
import { openPlatform, type Platform } from '../src/scenario/production-platform.ts';
import { restrictedContainer, restrictedPod } from '../src/scenario/restricted-pod.ts';
import { conditionOf } from '../src/scenario/tessera-nodes.ts';

const { GOQUORUM_BIN, QUORUM_NIGHTLY, QUORUM_E2E_CLUSTER, QUORUM_E2E_KEEP } = process.env;
const possible =
  QUORUM_NIGHTLY === '1' && Boolean(GOQUORUM_BIN) && localObstacle() === undefined && existsSync(SOFTHSM_MODULE);
const CLUSTER_NAME = QUORUM_E2E_CLUSTER ?? 'production';
const podOf = (node: string, organization: string) => [`${node}-0`, '-n', organizationNamespace(organization)];
const WITH_PODS = ['alpha-member', ...ORGANIZATIONS.map((name) => `${name}-validator`), TESSERA, ...DEPLOYMENT_SIGNERS];

describe.skipIf(!possible)('a network in Production (QUORUM_NIGHTLY=1, GOQUORUM_BIN, SoftHSM, root on Linux)', () => {
  let platform: Platform;
  let cluster: Cluster;

  const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
  const report = () => liveReport(cluster, CONSORTIUM);
  /** With `since`, the Unix time of the fault in ms, the verdict must also have changed within a minute. */
  const waitForChecklist = async (expected: readonly ExpectedRow[], since?: number) => {
    await expect
      .poll(async () => unmetRows(await report(), expected), { timeout: 120_000, interval: 2_000 })
      .toEqual([]);
    if (since !== undefined) expect(lateRows(await report(), expected, since)).toEqual([]);
  };
  const remove = async () => {
    if (QUORUM_E2E_KEEP !== '1') await (await findCluster(CLUSTER_NAME))?.down();
  };

  beforeAll(async () => {
    await remove();
    const output = consoleOutput();
    platform = await openPlatform(CLUSTER_NAME, GOQUORUM_BIN!, output);
    cluster = platform.cluster;
    await followGuide(platform, output);
  }, 1_800_000);
  afterAll(async () => {
    if (QUORUM_E2E_KEEP !== '1') await platform?.bucket.close().catch(() => undefined);
    await remove();
  });

  async function expectNoFailingControl(names: readonly string[]) {
    // An object that is missing from the report has no failing row either, so check that all are present.
    const there = names.map((name) => ({ id: 'host.hids', name, verdict: 'Pass' }) as const);
    const faults = async () => {
      const now = await report();
      return { missing: unmetRows(now, there), failing: failingRows(failingOf(now)) };
    };
    await expect.poll(faults, { timeout: 600_000, interval: 3_000 }).toEqual({ missing: [], failing: {} });
  }

  test('no checklist control fails', async () => {
    await expectNoFailingControl(WITH_PODS);
    await runStep(cluster, '9. Read the checklist');
  }, 700_000);

  test("the bucket has every organization's verified backup, with alpha's chain data", async () => {
    for (const name of ORGANIZATIONS) {
      const folder = join(platform.bucket.folder, CONSORTIUM, name, 'nightly');
      const files = (await readdir(folder, { recursive: true })).map((path) => basename(path));
      expect(files).toEqual(expect.arrayContaining(['backup.tar.gz.age', 'verified.json']));
      expect(files.includes('chain.tar.gz.age'), name).toBe(name === 'alpha');
    }
  });

  test("the collectors deliver the operator's and gateways' logs without gaps, even after being killed", async () => {
    const keys = await getField(cluster, ['hsmsigners', '-A'], '{.items[*].status.service.publicKey}');
    const lastLines = async () => {
      const gateways = ORGANIZATIONS.map((name) => [...podOf(`${name}-validator`, name), '-c', 'door']);
      const programs = [...gateways, ['deployment/quorum-operator', '-n', OPERATOR_NAMESPACE]];
      return Promise.all(programs.map(async (one) => (await kubectl('logs', ...one, '--tail=1')).trim()));
    };
    const written = async () => {
      const files = collectedFiles(cluster.name, KUBE_NODES).filter((file) => existsSync(file));
      const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')));
      return { files, text: texts.join('') };
    };
    const arrive = async (lines: readonly string[]) => {
      const missing = async () => {
        const { text } = await written();
        return lines.filter((line) => !text.includes(JSON.stringify(line)));
      };
      await expect.poll(missing, { timeout: 60_000, interval: 1_000 }).toEqual([]);
    };
    await arrive(await lastLines());
    const killed = await readyNodeAgents(cluster, COLLECTORS);
    expect(killed).toHaveLength(KUBE_NODES);
    for (const pid of killed.flatMap(processesOf)) process.kill(Number(pid), 'SIGKILL');
    const restartedCount = async () =>
      (await readyNodeAgents(cluster, COLLECTORS)).filter((id) => !killed.includes(id)).length;
    await expect.poll(restartedCount, { timeout: 180_000, interval: 1_000 }).toBe(KUBE_NODES);
    await arrive(await lastLines());

    const { files } = await written();
    const publicKeys = keys.split(' ').flatMap((key) => ['--public-key', key]);
    const verified = async () =>
      JSON.parse((await quorum(undefined, 'logs', 'verify', ...files, ...publicKeys, '-o', 'json')).stdout);
    // A line is verifiable only after its gateway's next checkpoint, which comes every five minutes.
    await expect.poll(verified, { timeout: 330_000, interval: 5_000 }).toMatchObject({ ok: true, faults: [] });
    const { writers: found } = await verified();
    const writers = found.map(({ writer }: { writer: string }) => writer.split('/')[1]);
    expect(new Set(writers)).toEqual(new Set(ORGANIZATIONS));
  }, 800_000);

  test("a Kubernetes node's intrusion sensor reports a new file and a change to it", async () => {
    const { node, kubelet } = layout(cluster.name);
    const inNamespace = ['-n', SENSORS.namespace];
    const there = ['-l', SENSORS.selector, '--field-selector', `spec.nodeName=${node}`];
    const pod = await getField(cluster, ['pods', ...inNamespace, ...there], '{.items[0].metadata.name}');
    const name = `e2e-${process.pid}.crt`;
    const sensorLines = async () => {
      const lines = (await kubectl('logs', pod, ...inNamespace)).split('\n');
      return lines.filter((line) => line.endsWith(`: /host/var/lib/kubelet/pki/${name}`));
    };
    const expectSensorLines = (...kinds: RegExp[]) =>
      expect
        .poll(sensorLines, { timeout: 120_000, interval: 2_000 })
        .toEqual(kinds.map((kind) => expect.stringMatching(kind)));
    const file = join(kubelet, 'pki', name);
    try {
      await writeFile(file, 'new');
      await expectSensorLines(/^f\+/);
      await appendFile(file, 'changed');
      await expectSensorLines(/^f\+/, /^f >/);
    } finally {
      await rm(file, { force: true });
    }
  }, 260_000);

  describe('faults that need several Kubernetes nodes or Production settings', () => {
    const kubeNodeOf = (...pod: string[]) => getField(cluster, ['pod', ...pod], '{.spec.nodeName}');

    /** Deletes the organizations' pods, except one, from a tainted Kubernetes node. */
    const clear = async (kubeNode: string, except: string) => {
      for (const organization of ORGANIZATIONS) {
        const inNamespace = ['-n', organizationNamespace(organization)];
        const there = ['--field-selector', `spec.nodeName=${kubeNode}`, '-o', 'name'];
        const pods = (await kubectl('get', 'pods', ...inNamespace, ...there)).trim().split('\n');
        const others = pods.filter((name) => name !== '' && name !== `pod/${except}`);
        if (others.length > 0) await kubectl('delete', ...others, ...inNamespace, '--timeout=120s');
      }
    };

    test('consortium.bft fails while two validators share a zone, and recovers afterwards', async () => {
      const one = await kubeNodeOf(...podOf('alpha-validator', 'alpha'));
      const other = await kubeNodeOf(...podOf('bravo-validator', 'bravo'));
      const zone = ['-o', 'jsonpath={.metadata.labels.topology\\.kubernetes\\.io/zone}'];
      const label = (value: string) =>
        kubectl('label', 'node', other, `topology.kubernetes.io/zone=${value}`, '--overwrite');
      const own = await kubectl('get', 'node', other, ...zone);
      await label(await kubectl('get', 'node', one, ...zone));
      try {
        await waitForChecklist(
          [
            {
              id: 'consortium.bft',
              verdict: 'Fail',
              reason: /^one zone .*validators/,
            },
          ],
          Date.now(),
        );
      } finally {
        await label(own);
      }
      await waitForChecklist([{ id: 'consortium.bft', verdict: 'Pass' }]);
    }, 300_000);

    /** Checks the results while no Kubernetes node runs the DaemonSet. */
    const expectWhileRemoved = async (agents: NodeAgents, expected: readonly ExpectedRow[]) => {
      await restrictNodeAgents(cluster, agents, 'nowhere');
      try {
        await expect.poll(() => readyNodeAgents(cluster, agents), { timeout: 120_000, interval: 1_000 }).toEqual([]);
        await waitForChecklist(expected, Date.now());
      } finally {
        await restrictNodeAgents(cluster, agents, null);
      }
    };

    test('host.hids fails while Kubernetes nodes have no sensor, and recovers afterwards', async () => {
      const reason = /^no .*sensor runs/;
      await expectWhileRemoved(SENSORS, [{ id: 'host.hids', verdict: 'Fail', reason }]);
      await waitForChecklist([{ id: 'host.hids', verdict: 'Pass' }]);
    }, 300_000);

    test('logs.centralized and tessera.logs fail while Kubernetes nodes have no collector, and recover afterwards', async () => {
      const reason = /^no .*collector runs/;
      await expectWhileRemoved(COLLECTORS, [
        { id: 'logs.centralized', verdict: 'Fail', reason },
        { id: 'tessera.logs', verdict: 'Fail', reason },
      ]);
      await waitForChecklist([
        // Log delivery cannot be observed, so it is attested.
        { id: 'logs.centralized', verdict: 'Attested' },
        { id: 'tessera.logs', verdict: 'Attested' },
      ]);
    }, 300_000);

    const kubeNodeNames = async () => (await getField(cluster, ['nodes'], '{.items[*].metadata.name}')).split(' ');
    const taint = (kubeNodes: readonly string[]) => kubectl('taint', 'nodes', ...kubeNodes, 'e2e=closed:NoSchedule');
    const untaint = async (kubeNodes: readonly string[]) => {
      // Removing the taint fails on a node that does not have it.
      for (const name of kubeNodes) await kubectl('taint', 'nodes', name, 'e2e-').catch(() => undefined);
    };

    /** Bypasses the anti-affinity that keeps an organization's components on separate Kubernetes nodes. */
    const bind = async (kubeNode: string, pod: string, namespace: string) => {
      const path = ['-n', namespace, '--ignore-not-found', '-o', 'jsonpath={.status.phase}{.spec.nodeName}'];
      await expect.poll(() => kubectl('get', 'pod', pod, ...path), { timeout: 60_000, interval: 500 }).toBe('Pending');
      const target = { apiVersion: 'v1', kind: 'Node', name: kubeNode };
      const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name: pod, namespace }, target };
      const uri = `/api/v1/namespaces/${namespace}/pods/${pod}/binding`;
      await cluster.kubectl(['create', '--raw', uri, '-f', '-'], { input: JSON.stringify(binding) });
    };

    test('host.isolation fails while Tessera shares a Kubernetes node with geth, and recovers afterwards', async () => {
      const tessera = podOf(TESSERA, 'alpha');
      const kubeNode = await kubeNodeOf(...podOf('alpha-member', 'alpha'));
      const kubeNodes = await kubeNodeNames();
      const move = () => kubectl('delete', 'pod', ...tessera, '--timeout=120s');
      const others = kubeNodes.filter((name) => name !== kubeNode);
      await taint([kubeNode]);
      try {
        // The Kubernetes node has capacity for only the member and Tessera.
        await kubectl('delete', 'pods', '-n', OPERATOR_NAMESPACE, '--field-selector', `spec.nodeName=${kubeNode}`);
        await kubectl('rollout', 'status', 'deployment/quorum-operator', '-n', OPERATOR_NAMESPACE, '--timeout=120s');
        await taint(others);
        await clear(kubeNode, 'alpha-member-0');
        await move();
        await bind(kubeNode, tessera[0]!, organizationNamespace('alpha'));
        await untaint(others);
        await waitForChecklist(
          [
            {
              id: 'host.isolation',
              name: 'alpha-member',
              verdict: 'Fail',
              reason: /share/,
            },
          ],
          Date.now(),
        );
      } finally {
        await untaint(kubeNodes);
        await move();
      }
      // The location of an external database cannot be observed, so it is attested.
      await waitForChecklist([{ id: 'host.isolation', name: 'alpha-member', verdict: 'Attested' }]);
    }, 400_000);

    test('Tessera reports PodUnschedulable instead of sharing a Kubernetes node with its CloudNativePG Cluster, and starts once another is free', async () => {
      const tesseraRef = { name: TESSERA, namespace: organizationNamespace('alpha') };
      const tessera = podOf(TESSERA, 'alpha');
      const inNamespace = ['-n', tesseraRef.namespace];
      const use = (database: object) => {
        const patch = JSON.stringify({ spec: { database } });
        return kubectl('patch', 'tesseranode', TESSERA, ...inNamespace, '--type=merge', '-p', patch);
      };
      const ready = async () => {
        const condition = ['-o', 'jsonpath={.status.conditions[?(@.type=="Ready")]}'];
        for (const resource of [`tesseranode/${TESSERA}`, 'quorumnode/alpha-member'])
          await kubectl('wait', resource, ...inNamespace, '--for=condition=Ready', '--timeout=300s').catch(
            async (cause) => {
              throw new Error(`${resource}: ${await kubectl('get', resource, ...inNamespace, ...condition)}`, {
                cause,
              });
            },
          );
      };
      const { postgres } = JSON.parse(await kubectl('get', 'tesseranode', TESSERA, ...inNamespace, '-o', 'json')).spec
        .database;
      // Tessera fits on its current Kubernetes node, so only the database's anti-affinity can keep it off.
      const kubeNode = await kubeNodeOf(...tessera);
      const others = (await kubeNodeNames()).filter((name) => name !== kubeNode);
      const memberHost = await kubeNodeOf(...podOf('alpha-member', 'alpha'));
      try {
        await startClusterStandIn(cluster, 'alpha', kubeNode);
        await taint(others);
        await use({ postgres: null, clusterRef: CLUSTER_REF });
        await expect
          .poll(() => conditionOf(cluster, tesseraRef, 'Ready'), { timeout: 180_000, interval: 1_000 })
          .toMatch(/^False PodUnschedulable: .*1 node\(s\) didn't match pod anti-affinity rules/);
        // The member's new pod is pending too. Tessera must not take the only host that has the member's volume.
        await bind(memberHost, 'alpha-member-0', tesseraRef.namespace);
        await untaint(others);
        // The stand-in's database is empty, so a pod that has started and reached it refuses to serve.
        await expect
          .poll(() => conditionOf(cluster, tesseraRef, 'Ready'), { timeout: 300_000, interval: 1_000 })
          .toMatch(/^False DatabaseMissing: .* at payloads-rw\./);
        expect(others).toContain(await kubeNodeOf(...tessera));
      } finally {
        await untaint(others);
        await use({ clusterRef: null, postgres });
        await removeClusterStandIn(cluster, 'alpha');
        await ready();
      }
    }, 900_000);

    test("an external database pod that matches podLabels cannot be scheduled on Tessera's Kubernetes node", async () => {
      const inNamespace = ['-n', DATABASE_NAMESPACE];
      const name = 'beside-its-manager';
      // The pod never starts, so any image will do.
      const containers = [{ name: 'postgres', image: 'registry.example/none:1', securityContext: restrictedContainer }];
      const nodeSelector = { 'kubernetes.io/hostname': await kubeNodeOf(...podOf(TESSERA, 'alpha')) };
      const schedulingMessage = () =>
        getField(cluster, ['pod', name, ...inNamespace], '{.status.conditions[?(@.type=="PodScheduled")].message}');
      try {
        await applyManifests(cluster, [
          {
            apiVersion: 'v1',
            kind: 'Pod',
            metadata: { name, namespace: DATABASE_NAMESPACE, labels: labelledSpec.podLabels },
            spec: { ...restrictedPod(10004), containers, nodeSelector },
          },
        ]);
        await expect
          .poll(schedulingMessage, { timeout: 60_000, interval: 500 })
          .toContain("1 node(s) didn't satisfy existing pods anti-affinity rules");
      } finally {
        await kubectl('delete', 'pod', name, ...inNamespace, '--ignore-not-found', '--timeout=60s');
      }
    }, 180_000);

    test('tessera.immutable-upgrades fails for a pod changed in place, and recovers with a new pod', async () => {
      const pod = podOf(TESSERA, 'alpha');
      const image = await getField(cluster, ['pod', ...pod], '{.spec.initContainers[?(@.name=="companion")].image}');
      const container = ['-c', 'e2e-debugger', '--profile=restricted', `--image=${image}`];
      const emergency = await declareEmergency(cluster, 'a pod is changed in place, to see that it is seen');
      try {
        await kubectl(
          'debug',
          ...pod,
          ...container,
          ...BREAK_GLASS,
          '--',
          '/usr/local/bin/node',
          '-e',
          'setTimeout(() => {}, 600_000)',
        );
        const reason = /in place/;
        await waitForChecklist(
          [{ id: 'tessera.immutable-upgrades', name: TESSERA, verdict: 'Fail', reason }],
          Date.now(),
        );
      } finally {
        await endEmergency(cluster, emergency);
        await kubectl('delete', 'pod', ...pod, '--timeout=120s');
      }
      await waitForChecklist([{ id: 'tessera.immutable-upgrades', name: TESSERA, verdict: 'Pass' }]);
    }, 300_000);

    test('user.key-backup, tessera.key-backup and logs.backup fail without a QuorumBackup, and recover with a new one', async () => {
      // From here on, a backup Job or a member can start beside the shared database, and leave it too little CPU to
      // accept connections. The earlier tests of placement need the room.
      await resizeDatabase(cluster, SPARE_CPU);
      const inNamespace = ['-n', organizationNamespace('alpha')];
      const backup = JSON.parse(await kubectl('get', 'quorumbackup', 'nightly', ...inNamespace, '-o', 'json'));
      await kubectl('delete', 'quorumbackup', 'nightly', ...inNamespace, '--timeout=60s');
      const reason = /no QuorumBackup/;
      try {
        await waitForChecklist(
          [
            { id: 'user.key-backup', name: 'alpha', verdict: 'Fail', reason },
            { id: 'tessera.key-backup', name: TESSERA, verdict: 'Fail', reason },
            { id: 'logs.backup', name: 'alpha-signer', verdict: 'Fail', reason },
            { id: 'user.key-backup', name: 'bravo', verdict: 'Attested' },
          ],
          Date.now(),
        );
      } finally {
        const { apiVersion, kind, metadata, spec } = backup;
        const { name, namespace } = metadata;
        const annotations = { [REQUEST_ANNOTATION]: new Date().toISOString() };
        await applyManifests(cluster, [{ apiVersion, kind, metadata: { name, namespace, annotations }, spec }]);
      }
      // Beside nine kubelets, the backup Job alone can take as long as the checklist is given.
      await kubectl('wait', 'quorumbackup/nightly', ...inNamespace, '--for=condition=Ready', '--timeout=300s');
      // The member was stopped for the copy of its chain data.
      await kubectl('wait', 'quorumnode/alpha-member', ...inNamespace, '--for=condition=Ready', '--timeout=180s');
      await waitForChecklist([
        // The HSM's backup and the offline copy of a bucket in the cluster cannot be observed, so they are attested.
        { id: 'user.key-backup', name: 'alpha', verdict: 'Attested' },
        { id: 'tessera.key-backup', name: TESSERA, verdict: 'Attested' },
        { id: 'logs.backup', name: 'alpha-signer', verdict: 'Pass' },
      ]);
    }, 780_000);
  });

  test("the guide's first administrator sends a transaction that is mined", async () => {
    expect(await sendFirstTransaction(cluster)).toMatch(/"result":"0x[0-9a-f]{64}"}\n"status":"0x1"\n$/);
  }, 300_000);

  test('no checklist control fails with a tenant', async () => {
    await addTenant(platform);
    await expectNoFailingControl(['echo-signer', 'bravo-member']);
  }, 1_500_000);
});
