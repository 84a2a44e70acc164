/** Starts the defaults and enum values that change a pod and that no other scenario uses, under their default limits. */
import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { render } from '@quorum-operator/tools/chart/helm.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import {
  applyManifests,
  type Images,
  imageOf,
  namespace,
  OPERATOR_NAMESPACE,
} from '@quorum-operator/tools/demo/install.ts';
import { toBeHex } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { permissionedGenesis } from '../src/permissioning/contracts.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import {
  LOGIN_SECRET,
  passwordSpec,
  removePayloadDatabase,
  startPayloadDatabase,
} from '../src/scenario/payload-database.ts';
import { hasGoQuorum, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import {
  consortium,
  createNamespace,
  importNodeKey,
  namespaceOf,
  type SmallNetwork,
  validator,
  waitForNodesReady,
} from '../src/scenario/small-network.ts';

const IBFT: SmallNetwork = { name: 'ibft', organization: 'alpha' };
const LARGE: SmallNetwork = { name: 'large', organization: 'alpha' };
const PUBLIC: SmallNetwork = { name: 'public', organization: 'alpha' };
const LOGS = 'log-export';
const POLL = { timeout: 300_000, interval: 2_000 };

const GETH = {
  gasTarget: '50000000',
  gasLimit: '70000000',
  minGasPrice: '1',
  rpcGasCap: 0,
  rpcTxFeeCap: '0.5',
  callTimeoutSeconds: 0,
  allowUnprotectedTransactions: true,
  tesseraTimeoutSeconds: 30,
  revertReasons: true,
  allowedFutureBlockTimeSeconds: 5,
};
const CONTRACTS = ['upgrdable', 'interface', 'nodeMgr', 'accountMgr', 'roleMgr', 'orgMgr'];
const DISABLED_PERMISSIONS = {
  permissionModel: 'disabled',
  ...Object.fromEntries(CONTRACTS.map((name) => [`${name}Address`, toBeHex(1, 20)])),
  nwAdminOrg: 'A',
  nwAdminRole: 'A',
  orgAdminRole: 'B',
  accounts: [toBeHex(1, 20)],
  subOrgDepth: 1,
  subOrgBreadth: 1,
};

const network = (of: SmallNetwork, spec: object): object =>
  consortium(of, {
    validators: [{ organization: 'alpha', node: 'validator' }],
    organizations: [{ name: 'alpha' }],
    ...spec,
  });
const member = (of: SmallNetwork, kind: string, name: string, spec: object): object => ({
  ...validator(of, name, { role: undefined, storage: undefined, ...spec }),
  kind,
});
const core = (kind: string, name: string, namespace: string, content: object): object => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace },
  ...content,
});
const claim = (name: string, namespace: string): object =>
  core('PersistentVolumeClaim', name, namespace, {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
const limited = (memory: string): object => ({ resources: { limits: { memory } } });

describe.skipIf(!runsSlowScenarios() || !hasGoQuorum())(
  'rarely used settings (QUORUM_NIGHTLY=1, GOQUORUM_BIN)',
  { timeout: 600_000 },
  () => {
    let cluster: Cluster;
    let images: Images;

    const get = async (of: SmallNetwork, ...args: string[]): Promise<string> =>
      (await cluster.kubectl(['get', '-n', namespaceOf(of), ...args])).stdout;
    const readiness = (of: SmallNetwork, object: string): Promise<string> =>
      get(of, object, '-o', 'jsonpath={.status.conditions[?(@.type=="Ready")]}');

    /** Waits until the objects are Ready, and expects that no container of the namespace has restarted. */
    async function expectRunning(of: SmallNetwork, ...objects: string[]): Promise<void> {
      for (const object of objects) await expect.poll(() => readiness(of, object), POLL).toContain('"status":"True"');
      const pods: Pod[] = JSON.parse(await get(of, 'pods', '-o', 'json')).items;
      const containers = pods.flatMap(({ status }) => [
        ...(status?.initContainerStatuses ?? []),
        ...(status?.containerStatuses ?? []),
      ]);
      expect(containers).not.toEqual([]);
      expect(containers.filter(({ restartCount }) => restartCount !== 0)).toEqual([]);
    }

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      await removeNetworks(cluster);
      for (const each of [IBFT, LARGE, PUBLIC]) await createNamespace(cluster, each);
    });
    afterAll(async () => {
      if (!cluster) return;
      await cluster.kubectl(['delete', 'namespace', LOGS, '--ignore-not-found', '--wait=false']);
      await removeNetworks(cluster);
      await removePayloadDatabase(cluster);
    });

    test('a new IBFT network runs with every geth setting, tracing, and an embedded signer at the CPU limit of Production', async () => {
      await importNodeKey(cluster, IBFT, 'validator', `\ufeff${generateNodeKey().nodekey} \r\n`);
      await applyManifests(cluster, [
        network(IBFT, {
          chainId: 83214,
          networkId: 7,
          consensus: { algorithm: 'IBFT' },
          genesis: { create: { privacyEnhancements: true } },
          geth: GETH,
          permissionConfig: DISABLED_PERMISSIONS,
        }),
        member(IBFT, 'HsmSigner', 'signer', {
          token: { exportable: true },
          audit: { anchor: {}, recordPrivateTransfers: true },
        }),
        member(IBFT, 'TesseraNode', 'tessera', {
          keys: [{ name: 'first', secretRef: { name: 'tessera-key', generate: true } }],
          database: { embedded: {} },
          sidecar: limited('768Mi'),
        }),
        validator(IBFT, 'validator', {
          gcMode: 'Full',
          logging: { verbosity: 5 },
          extraArgs: ['--cache=64'],
          signerRef: { name: 'signer' },
          gateway: { resources: { requests: { cpu: '50m' }, limits: { cpu: '500m' } } },
        }),
        validator(IBFT, 'member', {
          role: 'Member',
          gcMode: 'Full',
          logging: { verbosity: 0 },
          rpc: { tracing: { enabled: true } },
          tesseraRef: { name: 'tessera' },
        }),
      ]);
      await expectRunning(IBFT, 'quorumnode/validator', 'quorumnode/member', 'tesseranode/tessera', 'hsmsigner/signer');
      expect(await get(IBFT, 'pod/tessera-0', '-o', 'jsonpath={..args}')).toContain('--max-old-space-size=288');
    });

    test.each([
      ['default', {}],
      ['smallest', { contents: ['SignerDatabase'], ...limited('1Gi') }],
      ['untested', { restoreTest: false }],
    ])('the %s backup of an embedded signer succeeds', async (name, spec) => {
      const recipients = ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'];
      await applyManifests(cluster, [
        claim(name, namespaceOf(IBFT)),
        member(IBFT, 'QuorumBackup', name, {
          schedule: '0 3 1 1 *',
          recipients,
          destination: { volume: { claimName: name } },
          ...spec,
        }),
      ]);
      const { code, stdout, stderr } = await quorum(
        cluster,
        'backup',
        name,
        '-n',
        namespaceOf(IBFT),
        '--wait',
        '--timeout',
        '300',
      );
      expect(code, stdout + stderr).toBe(0);
      await expectRunning(IBFT, 'quorumnode/validator');
    });

    test('signer pods run with their own resources and a database password', async () => {
      const password = randomBytes(18).toString('base64url');
      await startPayloadDatabase(cluster, {
        image: imageOf(images, 'fixture-postgres'),
        beside: namespaceOf(IBFT),
        password,
      });
      await applyManifests(cluster, [
        core('Secret', LOGIN_SECRET, namespaceOf(IBFT), { stringData: { password } }),
        member(IBFT, 'HsmSigner', 'apart', {
          placement: 'Deployment',
          database: { postgres: passwordSpec },
          gateway: limited('1Gi'),
        }),
      ]);
      await expectRunning(IBFT, 'hsmsigner/apart');
    });

    test('a node starts on a genesis of almost 8 MiB, and the operator keeps running', async () => {
      const pods = ['pods', '-n', OPERATOR_NAMESPACE, '-l', 'app.kubernetes.io/component=operator'];
      const restarts = async (): Promise<string> => getField(cluster, pods, '{..restartCount}');
      const before = await restarts();
      expect(before).not.toBe('');
      const { nodekey, address } = generateNodeKey();
      const alloc = Object.fromEntries(
        Array.from({ length: 130_000 }, (_, at) => [toBeHex(at + 256, 20), { balance: '0x1' }]),
      );
      const file = gzipSync(JSON.stringify({ ...JSON.parse(permissionedGenesis(83215, [address])), alloc }));
      const configMapRef = { name: 'large', namespace: namespaceOf(LARGE) };
      await importNodeKey(cluster, LARGE, 'validator', nodekey);
      await applyManifests(cluster, [
        core('ConfigMap', configMapRef.name, configMapRef.namespace, {
          binaryData: { 'genesis.json': file.toString('base64') },
        }),
        network(LARGE, {
          chainId: 83215,
          geth: { blockPeriodSeconds: 2, requestTimeoutSeconds: 10 },
          genesis: { import: { configMapRef } },
        }),
        validator(LARGE, 'validator'),
      ]);
      await expectRunning(LARGE, 'quorumnode/validator');
      expect(await restarts()).toBe(before);
    });

    test('on a chain without privacy, a gateway that ran out of memory heals when the field in its message is raised', async () => {
      const node = (memory: string): object =>
        validator(PUBLIC, 'validator', { signerRef: { name: 'signer' }, gateway: limited(memory) });
      await applyManifests(cluster, [
        network(PUBLIC, { chainId: 83216, genesis: { create: { privacy: false } } }),
        member(PUBLIC, 'HsmSigner', 'signer', {}),
        node('256Mi'),
      ]);
      await expect
        .poll(() => readiness(PUBLIC, 'quorumnode/validator'), POLL)
        .toMatch(/CrashLoopBackOff.*spec\.gateway\.resources\.limits\.memory of the QuorumNode/);
      await applyManifests(cluster, [node('2Gi')]);
      await waitForNodesReady(cluster, PUBLIC, ['validator']);
      await expectRunning(PUBLIC, 'hsmsigner/signer');
    });

    test("the chart's log export copies 300 MB of logs", async () => {
      const image = imageOf(images, 'signer-sidecar');
      const settings = JSON.stringify({ enabled: true, logsClaim: 'logs', backupClaim: 'copies', keySecret: 'seal' });
      const rendered = await render({
        namespace: LOGS,
        args: ['--set-json', `logging.export=${settings}`, '--set-string', `images.sidecar=${image}`],
      });
      const [configMap, cronJob] = ['ConfigMap', 'CronJob'].map((wanted) =>
        rendered.find(({ kind, metadata }) => kind === wanted && metadata.name === 'quorum-log-export'),
      );
      const { spec } = cronJob.spec.jobTemplate;
      const pod = spec.template.spec;
      const fill = `yes '${JSON.stringify({ message: 'x'.repeat(185) })}' | head -n 1500000 > /logs/node.ndjson`;
      pod.volumes[0] = { name: 'logs', emptyDir: {} };
      pod.initContainers = [
        {
          ...pod.containers[0],
          name: 'fill',
          command: ['sh', '-c', fill],
          volumeMounts: [{ name: 'logs', mountPath: '/logs' }],
        },
      ];
      await applyManifests(cluster, [
        namespace(LOGS),
        claim('copies', LOGS),
        core('Secret', 'seal', LOGS, { stringData: { 'seal.key': generateNodeKey().nodekey } }),
        configMap,
        { ...cronJob, kind: 'Job', spec: { ...spec, backoffLimit: 0 } },
      ]);
      const exit = async (): Promise<string> =>
        getField(cluster, ['pods', '-n', LOGS], '{..containerStatuses..terminated.reason}');
      await expect.poll(exit, POLL).not.toBe('');
      expect(await exit()).toBe('Completed');
      expect((await cluster.kubectl(['logs', 'job/quorum-log-export', '-n', LOGS])).stdout).toContain('"segments":18');
    });
  },
);
