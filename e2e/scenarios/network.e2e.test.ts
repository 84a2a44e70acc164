import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BlockLine } from '@quorum-operator/cli/export/chain.ts';
import type { Manifest } from '@quorum-operator/cli/export/folder.ts';
import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { TESSERA_STATES_FILE, type TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { curlCommand } from '@quorum-operator/tools/demo/commands.ts';
import { EXAMPLE, type Images, OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { readiness, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { startProxy } from '@quorum-operator/tools/demo/proxy.ts';
import { tryUnauthorizedAccess } from '@quorum-operator/tools/demo/refusals.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { expectBuildWalkPays, prepareBuildWalk } from '../src/docs/build.ts';
import { expectMined, expectPageSends, withDemo } from '../src/docs/quick-start.ts';
import { importExport } from '../src/goquorum/import-export.ts';
import { BREAK_GLASS, declareEmergency, endEmergency } from '../src/scenario/break-glass.ts';
import { childrenOf } from '../src/scenario/children.ts';
import { containerLogs, errorsIn } from '../src/scenario/container-logs.ts';
import { podFacts } from '../src/scenario/evidence.ts';
import { PROGRAM, quorum } from '../src/scenario/kubectl-quorum.ts';
import { applyInReverse, deleteConsortium, deleteNamespaces, survivors } from '../src/scenario/lifecycle.ts';
import { onlyExample, removeNetworks } from '../src/scenario/only-example.ts';
import { type SentPayload, sendPayloads } from '../src/scenario/private-payloads.ts';
import { hasCluster, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { ExportClient } from '../src/scenario/workstation.ts';
import { writesSince } from '../src/scenario/writes.ts';

const OPERATOR_USER = `system:serviceaccount:${OPERATOR_NAMESPACE}:quorum-operator`;

async function podIdentities(cluster: Cluster): Promise<string[]> {
  const items = await getItems<{
    metadata: { name: string; namespace: string; uid: string };
    status: { containerStatuses?: { restartCount: number }[]; initContainerStatuses?: { restartCount: number }[] };
  }>(cluster, ['pods', '-A', '-l', 'quorum-operator.io/consortium=demo']);
  return items
    .map(({ metadata, status }) => {
      const restarts = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])];
      const total = restarts.reduce((sum, { restartCount }) => sum + restartCount, 0);
      return `${metadata.namespace}/${metadata.name} ${metadata.uid} restarts=${total}`;
    })
    .sort();
}

describe.skipIf(!hasCluster())('the example on a real cluster', () => {
  let cluster: Cluster;
  let images: Images;
  let issuers: Map<string, Issuer>;
  /** The Consortium's name, which a long test changes. */
  let consortium = 'demo';

  const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
  const fieldOf = (object: string, namespace: string, path: string) =>
    getField(cluster, [object, '-n', namespace, '--ignore-not-found'], path);

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    issuers = await onlyExample(cluster);
  });

  test('every resource of the four kinds is Ready: 1 Consortium, 6 QuorumNodes, 2 TesseraNodes, 2 HsmSigners', async () => {
    await waitReady(cluster, consoleOutput());
    expect(await readiness(cluster)).toHaveLength(11);
  });

  test('three users send concurrently from one HSM account through two nodes with consecutive nonces', async () => {
    const receipts = await sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [
      { user: 'alice', node: 'alpha-validator', count: 3 },
      { user: 'anton', node: 'alpha-member', count: 3 },
      { user: 'agnes', node: 'alpha-validator', count: 3 },
    ]);
    expect(receipts).toHaveLength(9);
    expect(new Set(receipts.map(({ from }) => from)).size).toBe(1);
    expect(new Set(receipts.map(({ hash }) => hash)).size).toBe(9);
    const nonces = receipts.map(({ nonce }) => nonce).sort((a, b) => a - b);
    expect(nonces).toEqual(nonces.map((_, index) => (nonces[0] as number) + index));
  });

  describe('CLI commands from a workstation', () => {
    let workstationCli: ExportClient;
    beforeAll(async () => {
      workstationCli = await ExportClient.open(cluster, issuers.get('alpha') as Issuer, 'alpha-member');
    });
    afterAll(() => workstationCli?.close());

    test('a signer command and the proxy work, replace a deleted relay and clean up', async () => {
      const relays = ['-n', 'quorum-clients', '-l', 'app.kubernetes.io/name=quorum-relay'];
      const { organization } = workstationCli;
      const access = ['--kubeconfig', cluster.kubeconfig, ...(cluster.context ? ['--context', cluster.context] : [])];
      const command = [PROGRAM, 'proxy', ...organization, '--read-only', '--port', '0', ...access];
      const proxy = await startProxy(process.execPath, command, { PATH: process.env.PATH });
      try {
        const body = '{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}';
        const chainId = async () => (await fetch(proxy.url, { method: 'POST', body })).json();
        expect(await chainId()).toMatchObject({ result: '0x1450a' });
        expect(await kubectl('delete', 'pods', ...relays)).toContain('quorum-relay-');
        const [sessions] = await Promise.all([
          quorum(cluster, 'signer', 'sessions', ...organization),
          expect.poll(chainId, { timeout: 180_000 }).toMatchObject({ result: '0x1450a' }),
        ]);
        expect(sessions).toEqual({ code: 0, stdout: expect.stringMatching(/^No .*sessions.*\n$/), stderr: '' });
      } finally {
        await proxy.stop();
      }
      expect(await kubectl('get', 'jobs', ...relays, '-o', 'name')).toBe('');
      await expect.poll(() => kubectl('get', 'pods', ...relays, '-o', 'name'), { timeout: 120_000 }).toBe('');
    }, 600_000);

    test('exports the validators, permissions and genesis', async () => {
      await workstationCli.export('--to', '0');
      await workstationCli.verify();
      expect((await workstationCli.read<{ validators: string[] }>('validators.json')).validators).toHaveLength(4);
      expect(JSON.stringify(await workstationCli.read('permissions.json'))).toContain('"name":"alpha-member"');
      expect(await workstationCli.read('genesis.json')).toMatchObject({ config: { chainId: 83210, isQuorum: true } });
    });

    test.skipIf(!process.env.GOQUORUM_BIN)(
      'real GoQuorum (GOQUORUM_BIN): exports the chain incrementally with a private payload, and a fresh geth imports it to the same head',
      async () => {
        const chain = ({ files }: Manifest) => files.filter(({ name }) => /^blocks-.*\.jsonl$/.test(name));
        await workstationCli.export();
        const before = await workstationCli.read<Manifest>('manifest.json');
        const sender = { cluster, images, issuer: issuers.get('alpha') as Issuer, user: 'alice', node: 'alpha-member' };
        const recipient = await fieldOf('tesseranode/bravo-tessera', 'demo-bravo', '{.status.publicKeys[0]}');
        const [sent] = (await sendPayloads(sender, ['for the archive'], [recipient])) as [SentPayload];
        await workstationCli.export('--private');
        await workstationCli.verify();

        const now = await workstationCli.read<Manifest>('manifest.json');
        const since = expect.objectContaining({ from: before.head.number + 1, to: now.head.number });
        expect(chain(now)).toEqual([...chain(before), since]);
        const blocks = (await Promise.all(chain(now).map(({ name }) => workstationCli.lines<BlockLine>(name)))).flat();
        expect(blocks.map(({ block }) => Number(block.number))).toEqual(blocks.map((_, index) => index + 1));
        expect(
          importExport(process.env.GOQUORUM_BIN!, workstationCli.folder, join(workstationCli.folder, 'fresh')),
        ).toBe(now.head.hash);

        const payload = `0x${Buffer.from(sent.sent).toString('hex')}`;
        expect(await workstationCli.lines('private.jsonl')).toEqual([
          expect.objectContaining({ transaction: sent.hash, digest: sent.digest, payload }),
        ]);
        const signer = await fieldOf('hsmsigner/alpha-signer', 'demo-alpha', '{.status.accounts[0].address}');
        const address = signer.toLowerCase();
        const signed = blocks.flatMap(({ block }) => block.transactions).filter(({ from }) => from === address);
        expect(signed.length).toBeGreaterThanOrEqual(10);
        const nonce = hex(signed.length);
        expect(await workstationCli.lines('accounts.jsonl')).toContainEqual(
          expect.objectContaining({ address, nonce }),
        );
      },
    );
  });

  // The next four tests run concurrently, because two of them mostly wait to see that nothing happens.
  test.concurrent("the demo's printed proxy and curl commands, and the quick start's, send transactions that are mined", async () => {
    await withDemo(cluster, images, issuers.get('alpha') as Issuer, async ({ workstation, url, account }) => {
      await expectMined(curlCommand(workstation, account), url);
      await expectPageSends(url, workstation);
    });
  });

  test.concurrent('refuses a missing token, a foreign token, an unlisted pod, and exec and similar access', async () => {
    const refusals = await tryUnauthorizedAccess(cluster, images, 'alpha', 'alpha-member');
    expect(refusals).toHaveLength(8);
    expect(refusals.filter(({ refused }) => !refused)).toEqual([]);
  });

  test
    .skipIf(!isLocal())
    .concurrent(
      'containers in a local cluster run with their own UID, no capabilities, seccomp, a read-only root and no core dumps',
      async () => {
        const uids: Record<string, number> = {
          geth: 10001,
          tessera: 10002,
          door: 10003,
          companion: 10003,
          postgres: 10004,
        };
        const pods = ['alpha-member-0', 'alpha-tessera-0', 'alpha-signer-postgres-0'];
        const expected = (container: string) => ({
          container,
          uid: uids[container],
          gid: uids[container],
          capEff: '0000000000000000',
          capBnd: '0000000000000000',
          noNewPrivs: true,
          seccomp: 2,
          coreSoftLimit: '0',
          coreHardLimit: '0',
          coredumpFilter: '00000000',
          rootWritable: false,
        });
        // Retry, because the kubelet's database probe briefly runs in the container with the host's limits.
        await vi.waitFor(
          async () => {
            const facts = (await Promise.all(pods.map((pod) => podFacts(cluster, 'demo-alpha', pod)))).flat();
            expect([...new Set(facts.map(({ container }) => container))].sort()).toEqual(Object.keys(uids).sort());
            expect(facts).toEqual(facts.map(({ container }) => expected(container)));
          },
          { timeout: 60_000, interval: 1_000 },
        );
      },
    );

  test
    .skipIf(!isLocal())
    .concurrent(
      'reapplying the example and restarting the operator writes no child object and restarts no pod',
      async () => {
        // The Tesseras can be Ready before they have reached each other, which changes the nodes' files once more.
        const tesseraStates = async () => {
          const { stdout } = await cluster.kubectl(['get', 'configmaps', '-A', '-o', 'json']);
          const files = JSON.parse(stdout).items.flatMap(({ data }: ConfigMap) => data?.[TESSERA_STATES_FILE] ?? []);
          return new Set(files.flatMap((text: string) => JSON.parse(text)).map(({ up }: TesseraState) => up));
        };
        await expect.poll(tesseraStates, { timeout: 120_000, interval: 1_000 }).toEqual(new Set([true]));
        const pods = await podIdentities(cluster);
        const since = new Date();
        await cluster.kubectl(['apply', '--server-side', '--field-manager=demo', '-f', EXAMPLE]);
        await kubectl('rollout', 'restart', 'deployment/quorum-operator', '-n', OPERATOR_NAMESPACE);
        await kubectl('rollout', 'status', 'deployment/quorum-operator', '-n', OPERATOR_NAMESPACE, '--timeout=120s');
        await sleep(20_000); // Time for the new leader to reconcile everything. No event signals that nothing happened.
        const writes = await writesSince(cluster.auditLog as string, OPERATOR_USER, since);
        const bookkeeping = (resource: string) =>
          resource.endsWith('/status') || ['events', 'leases', 'checklistreports'].includes(resource);
        // A new leader runs the ingress probe Job in its own namespace.
        const isIngressProbe = (resource: string, namespace?: string) =>
          resource === 'jobs' && namespace === OPERATOR_NAMESPACE;
        // Each validator is given the Consortium's highest block about once a minute.
        const isHeight = (resource: string, name = '') =>
          resource === 'configmaps' && name.endsWith('-validator-peers');
        const children = writes.filter(
          ({ resource, namespace, name }) =>
            !bookkeeping(resource) && !isIngressProbe(resource, namespace) && !isHeight(resource, name),
        );
        expect(children).toEqual([]);
        expect(await podIdentities(cluster)).toEqual(pods);
      },
    );

  test('docs/build.md shows the responses that its curl and jq commands get, and its retry pays nothing', async () => {
    await withDemo(cluster, images, issuers.get('alpha') as Issuer, async (demo) => {
      const invoice = await prepareBuildWalk(cluster, demo, issuers.get('bravo') as Issuer);
      await expectBuildWalkPays(demo.workstation, demo.url, invoice, ['bash']);
    });
  });

  test('restores a child object that was deleted or edited by hand', async () => {
    const ns = ['-n', 'demo-charlie'];
    const refused = await cluster.kubectl(['delete', 'networkpolicy', 'charlie-validator', ...ns], {
      allowFailure: true,
    });
    expect(refused.stderr).toMatch(/'quorum-operator-guarded-objects'.* charlie-validator /);
    const emergency = await declareEmergency(cluster, 'a policy is deleted, to see it come back');
    await cluster.kubectl(['delete', 'networkpolicy', 'charlie-validator', ...ns, ...BREAK_GLASS]);
    await endEmergency(cluster, emergency);
    const label = 'quorum-operator.io/organization=mallory';
    await kubectl('label', 'service', 'charlie-validator', label, '--overwrite', ...ns);
    const path = '{.metadata.labels.quorum-operator\\.io/organization}';
    const restored = async () => ({
      policy: await fieldOf('networkpolicy/charlie-validator', 'demo-charlie', '{.metadata.name}'),
      organization: await fieldOf('service/charlie-validator', 'demo-charlie', path),
    });
    await expect
      .poll(restored, { timeout: 30_000, interval: 500 })
      .toEqual({ policy: 'charlie-validator', organization: 'charlie' });
  });

  test.skipIf(!runsSlowScenarios())(
    'deletion keeps keys, CAs, namespaces and volumes, and manifests applied in reverse order give the same network (QUORUM_NIGHTLY=1)',
    async () => {
      const children = await childrenOf(cluster, 'demo');
      const kept = await survivors(cluster);
      await deleteConsortium(cluster);
      expect(await survivors(cluster)).toEqual(kept);
      await deleteNamespaces(cluster, 'demo');

      const issuer = issuers.get('alpha') as Issuer;
      consortium = 'reversed';
      const messages = await applyInReverse(cluster, 'demo', consortium, issuer);
      expect(messages).toMatch(/Consortium.*(not|missing|reversed)/i);
      await waitReady(cluster, consoleOutput(), 420);
      // Compare only the differences, because a failure message has room for few names.
      const differences = async () => {
        const now = await childrenOf(cluster, 'reversed');
        return {
          missing: children.filter((child) => !now.includes(child)),
          more: now.filter((child) => !children.includes(child)),
        };
      };
      await expect.poll(differences, { timeout: 120_000, interval: 1_000 }).toEqual({ missing: [], more: [] });
    },
    900_000,
  );

  test.skipIf(!runsSlowScenarios())(
    'logs no error in any container while that network starts (QUORUM_NIGHTLY=1)',
    async () => {
      const logs = await containerLogs(cluster, 'reversed');
      const containers = logs.map(({ container }) => container);
      expect(containers).toEqual(
        expect.arrayContaining(['operator', 'door', 'geth', 'tessera', 'companion', 'postgres']),
      );
      expect(logs.flatMap(errorsIn)).toEqual([]);
    },
  );

  test('protects keys in use from deletion and pruning, and deletes their namespaces after confirmation', async () => {
    const inNamespace = ['-n', `${consortium}-alpha`];
    const kept = [
      'secret/alpha-validator-nodekey',
      'secret/alpha-signer-token',
      'pvc/data-alpha-signer-postgres-0',
      'pvc/data-alpha-tessera-0',
      `namespace/${consortium}-alpha`,
    ];
    for (const object of kept) {
      const { stderr } = await cluster.kubectl(['delete', object, ...inNamespace, '--wait=false'], {
        allowFailure: true,
      });
      expect(stderr).toContain(`quorum-operator.io/confirm-deletion=${object.split('/')[1]}`);
      const annotations = async () =>
        JSON.parse((await cluster.kubectl(['get', object, ...inNamespace, '-o', 'json'])).stdout).metadata.annotations;
      await expect.poll(annotations, { timeout: 60_000, interval: 1_000 }).toMatchObject(NO_PRUNE_MARKS);
    }
    await removeNetworks(cluster);
    expect((await cluster.kubectl(['get', 'namespaces', '-o', 'name'])).stdout).not.toContain(`${consortium}-`);
  }, 600_000);
});
