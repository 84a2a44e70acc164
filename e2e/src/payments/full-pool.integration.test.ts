/** Payments that a validator's full pool refuses as underpriced, although they offer the network's price. */
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { toBeHex, Wallet } from 'ethers';
import { expect, onTestFinished, test } from 'vitest';
import { BURNS_A_BLOCK, sign } from './hosted-network.ts';
import { GWEI, PricedChain } from './priced-chain.ts';
import { Treasury } from './treasury.ts';

const POOL_SIZE = 8;

test.skipIf(!process.env.GOQUORUM_BIN || !postgresBinaries())(
  'the command of TransactionStuck pays a queue once that a full pool refused (GOQUORUM_BIN, Postgres)',
  { timeout: 600_000 },
  async () => {
    const priced = new PricedChain([`--txpool.globalslots=${POOL_SIZE / 2}`, `--txpool.globalqueue=${POOL_SIZE / 2}`]);
    const treasury = new Treasury(priced);
    onTestFinished(() => treasury.stop(), 60_000);
    await treasury.start();
    const { network } = priced;
    const [validator, member] = [network.nodes[0]!, network.nodes[1]!];
    const nonceOf = async (address: string): Promise<number> =>
      Number(await network.call(member, 'eth_getTransactionCount', [address, 'latest']));
    const refused = async (kind: 'broadcasts' | 'announces'): Promise<number> => {
      const response = await fetch(`http://127.0.0.1:${validator.metricsPort}/debug/metrics`);
      return ((await response.json()) as Record<string, number>)[`eth/fetcher/transaction/${kind}/underpriced.count`]!;
    };
    const token = (await treasury.newTokens(1))[0]!;
    const other = Wallet.createRandom();
    for (const address of [treasury.account, other.address]) await treasury.fund(address);
    await treasury.declare([]);
    await treasury.declarePrice(GWEI);
    const payees = [1, 2, 3].map((index) => toBeHex(0x3000 + index, 20));

    // 1. The validator is paused, so that it reads the payments before a block makes room in its pool.
    validator.process!.kill('SIGSTOP');
    for (let nonce = 0; nonce < POOL_SIZE; nonce++)
      await network.call(member, 'eth_sendRawTransaction', [
        await sign(other, nonce, { ...BURNS_A_BLOCK, gasPrice: GWEI }),
      ]);
    const ids: string[] = [];
    for (const receiver of payees)
      ids.push((await treasury.pay('alice', { token, receiver, amount: '25', reference: receiver })).body.id);
    validator.process!.kill('SIGCONT');
    await network.until('an empty pool', 120, async () => (await nonceOf(other.address)) === POOL_SIZE);
    expect(await refused('broadcasts')).toBeGreaterThanOrEqual(payees.length);

    // 2. A reconnection announces the payments, but the validator does not fetch them.
    const [peer] = await network.call<{ enode: string }[]>(member, 'admin_peers');
    await network.call(member, 'admin_removePeer', [peer!.enode]);
    await network.until('the announcement', 120, async () => (await refused('announces')) >= payees.length);
    const head = await network.blockNumber(validator);
    await network.until('five blocks', 120, async () => (await network.blockNumber(member)) > head + 5);
    expect(await nonceOf(treasury.account)).toBe(0);
    await treasury.store.query("UPDATE transactions SET created_at = now() - interval '4 minutes' WHERE id = $1", [
      ids[0],
    ]);
    const stuck = await until(async () => (await treasury.status(0)).stuck, 'a stuck nonce', 60_000);
    expect(stuck).toEqual([{ address: treasury.account, nonce: 0, isStranded: true }]);

    // 3. The remedy names no price.
    const flags = ['--following', '-o', 'json', ...(await treasury.login('adele'))];
    const { stdout, stderr } = await quorum('replace', `${treasury.account}:0`, ...flags);
    expect(JSON.parse(stdout).replacements, stderr).toMatchObject(ids.map((id) => ({ id, gasPrice: '1100000000' })));
    await network.until('the payments', 60, async () => (await nonceOf(treasury.account)) === payees.length);
    expect((await treasury.transfersOnChain(token)).map(({ to }) => to).sort()).toEqual(payees);
  },
);
