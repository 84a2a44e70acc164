/**
 * `npm run bench` measures the operator and the signer against baselines on the same host in the same run. It prints
 * one line per figure and a summary, and exits with 0 if everything was measured, whatever the results.
 * docs/benchmarks.md explains the figures. Arguments select figures by prefix: `npm run bench -- signer
 * operator.bringup`.
 */
import { provideGoQuorum } from '../goquorum/binary.ts';
import { type Bench, selectBenches } from './bench.ts';
import { haltBench, outageBench, rollOutBench } from './consensus/consensus.ts';
import { type Figure, figureLine, summaryLines } from './figures.ts';
import { callBench } from './gateway/call.ts';
import { approvedFileBench, fileBench, memberFileBench } from './gateway/file.ts';
import { followingBench } from './gateway/following.ts';
import { fullBlockBench } from './gateway/full-block.ts';
import { historyBench } from './gateway/history.ts';
import { minedBench } from './gateway/mined.ts';
import { quotaBenches } from './gateway/quota.ts';
import { receiptBench } from './gateway/receipt.ts';
import { statementBench } from './gateway/statement.ts';
import { tokenRulesBench } from './gateway/token-rules.ts';
import { backlogBench, transferBench } from './gateway/transfer.ts';
import { growthBenches } from './growth/growth.ts';
import { ledgerBench } from './ledger/ledger.ts';
import { bringUpBench } from './operator/bring-up.ts';
import { steadyBench } from './operator/steady.ts';
import { descendants } from './processes.ts';
import { scale } from './scale.ts';
import { floodBench } from './signer/flood.ts';
import { networkBench } from './signer/network.ts';
import { signerBench } from './signer/signer.ts';
import { idleMemoryBench } from './tenants/idle-memory.ts';
import { idleTenantsBench, tenantTransferBench } from './tenants/tenants.ts';
import { validateBench } from './validate.ts';

const benches: readonly Bench[] = [
  signerBench,
  networkBench,
  floodBench,
  transferBench,
  fileBench,
  memberFileBench,
  approvedFileBench,
  backlogBench,
  minedBench,
  ...quotaBenches,
  receiptBench,
  callBench,
  historyBench,
  tokenRulesBench,
  followingBench,
  statementBench,
  fullBlockBench,
  ...growthBenches,
  idleTenantsBench,
  idleMemoryBench,
  tenantTransferBench,
  validateBench,
  ledgerBench,
  bringUpBench,
  steadyBench,
  rollOutBench,
  outageBench,
  haltBench,
];
const names = process.argv.slice(2);
const selected = selectBenches(benches, names);
if (selected.length === 0) {
  const known = benches.flatMap(({ figures }) => figures);
  console.error(`unknown figure ${names.join(', ')}; there are ${known.join(', ')}`);
  process.exit(2);
}

// Operators, gateways and databases would otherwise outlive this process.
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    for (const pid of descendants(process.pid)) {
      try {
        process.kill(pid, 'SIGKILL');
      } catch {
        // It has exited with its parent.
      }
    }
    process.exit(130);
  });
}

const started = performance.now();
const log = (line: string) => console.log(`[${Math.round((performance.now() - started) / 1000)} s] ${line}`);
await provideGoQuorum(log);
const measured: Figure[] = [];
const skipped: { name: string; why: string }[] = [];
const failed: string[] = [];
for (const bench of selected) {
  const why = await bench.missing();
  if (why !== undefined) {
    skipped.push(...bench.figures.map((name) => ({ name, why })));
    continue;
  }
  try {
    for (const figure of await bench.run(log)) {
      measured.push(figure);
      console.log(figureLine(figure));
    }
  } catch (error) {
    console.error(error);
    failed.push(...bench.figures);
  }
}

console.log('\nsummary');
if (scale < 1) console.log(`BENCH_SCALE is ${scale}: the goals are for the full size`);
for (const line of summaryLines(measured, skipped)) console.log(line);
for (const name of failed) console.log(`failed: ${name} could not be measured, see the error above`);
process.exit(failed.length > 0 ? 1 : 0);
