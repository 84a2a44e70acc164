import { readFileSync } from 'node:fs';
import type { Statement } from '@quorum-operator/common/contracts/statement.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { marketCall, marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { post } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { ZeroAddress } from 'ethers';
import type { Bench } from '../bench.ts';
import { scaled } from '../scale.ts';
import { PAYEE } from './chain.ts';
import { missing, TestBed } from './test-bed.ts';
import { limitedPolicy } from './token-rules.ts';

const CREDITS = scaled(60_000);
const ZEROS = scaled(150_000);
/** GoQuorum never includes a transaction that runs for longer than the block period. */
const GENESIS = { gasLimit: '700000000', blockPeriodSeconds: 8 };
/** A gateway's memory limit in Development. */
const LIMIT_MIB = 384;

const name = 'gateway.full_block_memory_ratio';

/** Measures a gateway's peak memory for blocks full of transfers to its account, and checks that it finds the next theft. */
export const fullBlockBench: Bench = {
  figures: [name],
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const [token, postgres, chain] = [
      await testBed.token(),
      await testBed.postgres(),
      await testBed.chain({}, true, GENESIS),
    ];
    const to = await chain.send({ data: marketTokenCreation(), gas: 3_000_000n });
    const gateway = await testBed.gateway(chain, token, postgres, { policies: [limitedPolicy(to)] });
    const move = (...values: unknown[]): Promise<string> =>
      chain.send({ to, data: marketCall('move', ...values), gas: 600_000_000n });
    const request = {
      method: 'GET',
      path: `/v1/statement?token=${to}`,
      token: await gateway.token('erp', 'signer:payments:read'),
    };
    const read = async (): Promise<Statement> => (await post(gateway.port, gateway.pki, '', request)).body;
    const peakMib = (): number =>
      Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${gateway.pid}/status`, 'utf8'))![1]) / 1024;
    await until(async () => (await read()).complete, 'the scan');
    const idle = peakMib();

    await move(ZeroAddress, PAYEE, CREDITS, 1);
    await move(PAYEE, gateway.address, 1, CREDITS);
    await move(gateway.address, PAYEE, 0, ZEROS);
    await move(gateway.address, PAYEE, 7, 1);
    await until(
      async () => (await postgres.sql('SELECT FROM statement_entries WHERE alerted_at IS NOT NULL')).length > 0,
      'the alert',
      240_000,
    );
    const { entries, ...summary } = await read();
    if (!summary.reconciled || entries.length !== CREDITS + 1 || summary.hidden !== ZEROS || summary.unrecorded !== 1)
      throw new Error(`wrong statement with ${entries.length} entries: ${JSON.stringify(summary)}`);
    log(`peak memory: ${Math.round(idle)} MiB before the flood, and ${Math.round(peakMib())} MiB after`);
    return [{ name, value: peakMib() / LIMIT_MIB, goal: { comparison: '<=', value: 0.85 } }];
  },
};
