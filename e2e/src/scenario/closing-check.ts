/** The last test of a scenario that changes a genesis, a validator set or a signer's database. The chain is its oracle. */
import { randomBytes } from 'node:crypto';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getIfExists, getItems, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM } from '@quorum-operator/tools/demo/network.ts';
import { Interface } from 'ethers';
import { expect, test } from 'vitest';
import { callGeth } from './geth-rpc.ts';
import { deployTokenAs, enrolPayer, type Payer, type Payment, pay } from './payer.ts';
import { hasGoQuorum, isLocal } from './shared-cluster.ts';
import { blockNumber, callNode, namespaceOf, type SmallNetwork, validator } from './small-network.ts';

/** The example's network. Its new member joins alpha. */
export const EXAMPLE_NETWORK: SmallNetwork = { name: CONSORTIUM, organization: 'alpha' };

const MEMBER = 'latecomer';
const POLL = { timeout: 240_000, interval: 1_000 };
const erc20 = new Interface(['function balanceOf(address) view returns (uint256)']);

export interface FirstPayment extends Payment {
  readonly payer: Payer;
}

/** Whether this run includes the closing check, which is a long test. */
export function runsClosingCheck(): boolean {
  return process.env.QUORUM_NIGHTLY === '1' && isLocal() && hasGoQuorum();
}

/** Declares the test that calls `closingCheck`. */
export function testClosingCheck(check: () => Promise<void>): void {
  test.skipIf(!runsClosingCheck())('passes the closing check (QUORUM_NIGHTLY=1, GOQUORUM_BIN)', check, 600_000);
}

/**
 * Enrols a user, deploys a token, and pays a reference to a payee who receives nothing else. Does nothing in a run
 * without the closing check.
 */
export async function payFirstReference(
  ...enrolment: Parameters<typeof enrolPayer>
): Promise<FirstPayment | undefined> {
  if (!runsClosingCheck()) return undefined;
  const [cluster] = enrolment;
  const payer = await enrolPayer(...enrolment);
  const token = await deployTokenAs(cluster, payer);
  const payee = `0x${randomBytes(20).toString('hex')}`;
  // Scenarios share the example network, whose account pays each reference once.
  const payment = { token, payee, amount: 10_000_000, reference: `first-${token}` };
  expect(await pay(cluster, payer, payment)).toMatchObject({ state: 'mined' });
  return { ...payment, payer };
}

/**
 * Expects that a new member syncs from block 0 to the head of the network's other nodes, and that the signer refuses
 * to repeat each of the `firsts` payments. Removes the member afterwards.
 */
export async function closingCheck(
  cluster: Cluster,
  network: SmallNetwork,
  ...firsts: (FirstPayment | undefined)[]
): Promise<void> {
  const nodes = (await getItems<QuorumNode>(cluster, ['quorumnodes', '-A'])).filter(
    ({ spec }) => spec.consortiumRef.name === network.name,
  );
  expect(nodes).not.toEqual([]);
  const askAll = <T>(method: string, ...params: unknown[]): Promise<T[]> =>
    Promise.all(
      nodes.map(({ metadata }) => callGeth<T>(cluster, metadata.namespace!, `${metadata.name}-0`, method, params)),
    );

  // 1. Repeat the payment first, so that a second transfer would be in the blocks that the member fetches.
  const payments = firsts.filter((first) => first !== undefined);
  const repeated = await Promise.all(payments.map((first) => pay(cluster, first.payer, first)));

  await applyManifests(cluster, [validator(network, MEMBER, { role: 'Member', deletionPolicy: 'Delete' })]);
  try {
    // 2. The member imports every block, up to one that is sealed from now on.
    const head = Math.max(...(await askAll<string>('eth_blockNumber')).map(Number)) + 1;
    await expect.poll(() => blockNumber(cluster, network, MEMBER), POLL).toBeGreaterThanOrEqual(head);
    const block = [hex(head), false];
    const { hash } = await callNode<{ hash: string }>(cluster, network, MEMBER, 'eth_getBlockByNumber', block);
    // Each attempt starts a process per node, which can outlast the default timeout on a saturated host.
    await expect.poll(() => askAll('eth_getBlockByNumber', ...block), POLL).toMatchObject(nodes.map(() => ({ hash })));

    // 3. The payee was paid once.
    for (const [at, first] of payments.entries()) {
      expect(await balanceOf(cluster, network, MEMBER, first)).toBe(first.amount);
      expect(repeated[at]).toMatchObject({ state: 'refused', reason: 'reference_conflict' });
    }
  } finally {
    await kubectlWithin(cluster, 120, ['delete', 'quorumnode', MEMBER, '-n', namespaceOf(network)]);
    // The claim goes last. A later test must not count it among the volumes that should survive.
    const claim = ['pvc', `data-${MEMBER}-0`, '-n', namespaceOf(network)];
    await expect.poll(() => getIfExists(cluster, claim), POLL).toBeUndefined();
  }
}

/** Reads the payee's balance in base units from a node's geth, past the gateway. */
export async function balanceOf(
  cluster: Cluster,
  network: SmallNetwork,
  node: string,
  { token, payee }: Pick<Payment, 'token' | 'payee'>,
): Promise<number> {
  const call = { to: token, data: erc20.encodeFunctionData('balanceOf', [payee]) };
  return Number(await callNode<string>(cluster, network, node, 'eth_call', [call, 'latest']));
}
