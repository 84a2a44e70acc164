import type { ChecklistReport } from '@quorum-operator/common/api/checklist-report.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { CoreEvent, Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, getItems, getJson, kubectlWithin, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { CONSORTIUM, KINDS, organizationNamespace, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { expireCertificate } from '../src/scenario/aged-certificate.ts';
import {
  balanceOf,
  EXAMPLE_NETWORK,
  type FirstPayment,
  payFirstReference,
  runsClosingCheck,
} from '../src/scenario/closing-check.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { lightExample } from '../src/scenario/light-example.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { stopOperator } from '../src/scenario/operator-faults.ts';
import { pay } from '../src/scenario/payer.ts';
import { readPayloads, sendPayloads } from '../src/scenario/private-payloads.ts';
import { openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { blockNumber, callNode } from '../src/scenario/small-network.ts';
import { ALPHA, statusOf } from '../src/scenario/tessera-nodes.ts';

const MEMBER = 'alpha-member';
const OURS = ['-A', '-l', `quorum-operator.io/consortium=${CONSORTIUM}`];
const POLL = { timeout: 180_000, interval: 1_000 };

describe.skipIf(!runsClosingCheck())('hibernation (QUORUM_NIGHTLY=1, GOQUORUM_BIN)', () => {
  let cluster: Cluster;
  let alice: Parameters<typeof sendPayloads>[0];
  let first: FirstPayment;
  let digest: string;
  let head: { number: string; hash: string };
  let began: number;

  const hibernate = (value: boolean) => mergePatch(cluster, ['consortium', CONSORTIUM], { spec: { hibernate: value } });
  const nodes = () => getItems<QuorumNode>(cluster, ['quorumnodes', '-A']);
  const runningPods = async () =>
    (await getItems<Pod>(cluster, ['pods', ...OURS])).filter(({ status }) => status?.phase !== 'Succeeded');
  const onMember = <T>(method: string, ...params: unknown[]) =>
    callNode<T>(cluster, EXAMPLE_NETWORK, MEMBER, method, params);

  async function untilHibernated(): Promise<void> {
    const reasons = async () =>
      (await getItems<ResourceWithStatus>(cluster, [KINDS, '-A'])).map(
        ({ status }) => status?.conditions?.find(({ type }) => type === 'Ready')?.reason,
      );
    await expect.poll(async () => [...new Set(await reasons())], POLL).toEqual(['Hibernated']);
    expect(await runningPods()).toEqual([]);
  }

  async function wake(): Promise<void> {
    await hibernate(false);
    await kubectlWithin(cluster, 300, ['wait', 'consortium', CONSORTIUM, '--for=condition=Ready']);
    await waitReady(cluster, consoleOutput(), 240);
  }

  async function warnings(): Promise<string[]> {
    const events = await getItems<CoreEvent>(cluster, ['events', '-A', '--field-selector=type=Warning']);
    return events
      .filter(({ involvedObject }) => involvedObject.apiVersion?.startsWith('quorum-operator.io/'))
      .filter(({ metadata }) => Date.parse(metadata.creationTimestamp!) > began)
      .map(({ involvedObject, reason, message }) => `${reason} ${involvedObject.name}: ${message}`);
  }

  beforeAll(async () => {
    const stage = await openSharedCluster();
    cluster = stage.cluster;
    const issuer = (await lightExample(cluster)).get('alpha')!;
    alice = { cluster, images: stage.images, issuer, user: 'alice', node: MEMBER };
    first = (await payFirstReference(cluster, stage.images, issuer, MEMBER))!;
    const { publicKeys } = await statusOf(cluster, { name: 'alpha-tessera', namespace: ALPHA });
    digest = (await sendPayloads(alice, ['before the night'], publicKeys!))[0]!.digest;
  });

  afterAll(() => cluster && removeNetworks(cluster));

  test('stops every pod, with geth shut down cleanly, and reports it without a warning', async () => {
    head = await onMember('eth_getBlockByNumber', 'latest', false);
    began = Date.now();
    await hibernate(true);
    await untilHibernated();
    for (const { metadata, status } of await nodes()) expect(status?.lastStop?.exitCode, metadata.name).toBe(0);

    const observedPasses = async () =>
      (await getJson<ChecklistReport>(cluster, ['checklistreport', CONSORTIUM])).controls.flatMap(({ id, scopes }) =>
        scopes.some(({ verdict, maxAgeSeconds }) => verdict === 'Pass' && maxAgeSeconds > 0) ? id : [],
      );
    await expect.poll(observedPasses, POLL).toEqual([]);
    expect(await warnings()).toEqual([]);
    const status = await quorum(cluster, 'status', '-A', '--exit-code');
    expect(status).toMatchObject({ code: 0, stdout: expect.stringContaining('Hibernated') });
  });

  test('wakes on the same chain after its certificates expired, a spec changed and the operator restarted', async () => {
    const startOperator = await stopOperator(cluster);
    for (const name of [MEMBER, 'alpha-validator', 'alpha-tessera', 'alpha-signer-postgres'])
      await expireCertificate(cluster, { namespace: ALPHA, name: `${name}-tls`, caSecret: 'organization-ca' }, -60_000);
    const client = { namespace: ALPHA, name: `${MEMBER}-ptm-tls`, caSecret: 'alpha-tessera-nodes-ca' };
    await expireCertificate(cluster, client, -60_000);
    await mergePatch(cluster, ['quorumnode', MEMBER, '-n', ALPHA], { spec: { logging: { verbosity: 2 } } });
    await startOperator();
    await untilHibernated();

    const woken = Date.now();
    await wake();
    for (const { metadata, status } of await nodes()) {
      const [namespace, pod] = [metadata.namespace, `${metadata.name}-0`];
      const block = await callGeth(cluster, namespace, pod, 'eth_getBlockByNumber', [head.number, false]);
      expect(block, pod).toMatchObject({ hash: head.hash });
      // A second stop, for a certificate or the edit, would have replaced the record of the first.
      expect(Date.parse(status!.lastStop!.time), pod).toBeLessThan(woken);
    }
    const restarts = (await runningPods()).flatMap(({ status }) => status?.containerStatuses ?? []);
    expect(restarts.filter(({ restartCount }) => restartCount > 0).map(({ name }) => name)).toEqual([]);
    expect(await readPayloads(alice, [digest])).toEqual(['before the night']);
    expect(await warnings()).toEqual([]);
  }, 480_000);

  test('mines a payment that was pending once after waking', async () => {
    // Without two of the four validators, no block can take the payment.
    const absent = ['charlie', 'delta'].map((name) => ({
      pod: `${name}-validator-0`,
      namespace: organizationNamespace(name),
    }));
    for (const { namespace } of absent)
      await cluster.kubectl(['create', 'quota', 'none', '--hard=pods=0', '-n', namespace]);
    await Promise.all(
      absent.map(({ pod, namespace }) => kubectlWithin(cluster, 60, ['delete', 'pod', pod, '-n', namespace])),
    );
    const second = { ...first, reference: 'pending-overnight' };
    const { hash } = await pay(cluster, first.payer, second, '--wait', '0');
    expect(await onMember('eth_getTransactionByHash', hash)).toMatchObject({ blockNumber: null });
    const halted = await blockNumber(cluster, EXAMPLE_NETWORK, MEMBER);
    const last = await onMember<{ hash: string }>('eth_getBlockByNumber', hex(halted), false);
    await hibernate(true);
    await untilHibernated();
    for (const { namespace } of absent) await cluster.kubectl(['delete', 'quota', 'none', '-n', namespace]);
    const stopped = Date.parse(await getField(cluster, ['consortium', CONSORTIUM], '{.status.hibernation.since}'));

    await wake();
    await expect.poll(() => onMember('eth_getTransactionReceipt', hash), POLL).toMatchObject({ status: '0x1' });
    const { blockHash } = await onMember<{ blockHash: string }>('eth_getTransactionReceipt', hash);
    const { timestamp } = await onMember<{ timestamp: string }>('eth_getBlockByHash', blockHash, false);
    expect(Number(timestamp) * 1000).toBeGreaterThan(stopped);
    expect(await onMember('eth_getBlockByNumber', hex(halted), false)).toMatchObject({ hash: last.hash });
    expect(await pay(cluster, first.payer, second)).toMatchObject({ state: 'refused', reason: 'reference_conflict' });
    expect(await balanceOf(cluster, EXAMPLE_NETWORK, MEMBER, first)).toBe(2 * first.amount);
  }, 480_000);
});
