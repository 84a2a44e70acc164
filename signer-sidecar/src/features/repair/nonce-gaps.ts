import { randomUUID } from 'node:crypto';
import { chainNonce } from '../../adapters/geth/chain.ts';
import type { Transaction } from '../../adapters/store/store.ts';
import type { TransactionBody } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { signUnsigned, unsignedTransaction } from '../accounts/sign.ts';
import { auditEntry, ownOrigin, transactionPurpose } from '../audit/entry.ts';
import type { ChainFacts } from '../gas/chain-facts.ts';
import { suggestedTip } from '../gas/prepare.ts';
import { lockNonce, missingNonces } from '../nonces/rows.ts';
import { insertTransactions } from '../transactions/rows.ts';
import { reopenLost } from './chain-rollback.ts';
import { type FillerTools, PASS_SIZE, type Pass } from './context.ts';

/**
 * Closes the gaps between the chain's nonce and the next one to allocate. Transactions from blocks that the chain has
 * lost are reopened, and any other gap gets a filler.
 * @param waiting the number of open transactions whose nonce is unused
 * @returns the number of fillers
 */
export async function closeGaps(pass: Pass, waiting: number, next: number): Promise<number> {
  const { store, node, account, latest, options, log } = pass;
  if (waiting >= Math.min(next - latest, PASS_SIZE)) return 0;
  const lost = await reopenLost(store, node, account.address, latest, options.giveUpSeconds);
  if (lost > 0) {
    const text = 'the chain was rolled back; resending transactions from the removed blocks';
    log.warn({ account: account.address, count: lost }, text);
    return 0;
  }
  // The pool may hold another sender's transactions, which the database lacks.
  const free = await chainNonce(node, account.address);
  const filled = await fillGaps(pass, account, Math.max(free, latest));
  if (filled.length > 0) log.warn({ account: account.address, nonces: filled }, 'nonce gaps filled');
  return filled.length;
}

/**
 * Fills allocated nonces that have no live transaction and are unused on the chain, for example after a database
 * restore, or a crash before a refusal was handled.
 * @param from the lowest unused nonce on the chain
 * @returns the filled nonces
 */
export async function fillGaps(tools: FillerTools, account: Account, from: number): Promise<number[]> {
  const body = fillerBody(account, tools.chainConfig.chainId, await tools.facts.get());
  return tools.store.transaction(async (queries) => {
    const next = await lockNonce(queries, account.address, from);
    const missing = await missingNonces(queries, account.address, from, next);
    if (missing.length > 0) await storeFillers(tools, queries, account, body, missing);
    return missing;
  });
}

async function storeFillers(
  { audit, hsm, assertMaySign }: FillerTools,
  queries: Transaction,
  account: Account,
  body: TransactionBody,
  nonces: number[],
): Promise<void> {
  assertMaySign?.();
  const unsigned = nonces.map((nonce) => unsignedTransaction(body, nonce));
  const origin = ownOrigin(audit.node, 'filler', 'a nonce that was given out has no transaction');
  const entries = unsigned.map(({ nonce, digest }) =>
    auditEntry(origin, account, digest, transactionPurpose(body, nonce)),
  );
  await audit.commit(entries, account.address, queries.apart);
  for (const transaction of unsigned) {
    const { raw, hash } = await signUnsigned(hsm, account, transaction);
    await insertTransactions(queries, [
      {
        id: randomUUID(),
        address: account.address,
        nonce: transaction.nonce,
        purpose: 'filler',
        requestHash: '',
        raw,
        hash,
        issuer: '',
        subject: '',
        node: audit.node,
      },
    ]);
  }
}

function fillerBody(account: Account, chainId: number, facts: ChainFacts): TransactionBody {
  const common = { chainId, gas: 21_000n, to: account.address, value: 0n, data: '0x' };
  if (facts.baseFee === undefined) return { type: 0, ...common, gasPrice: facts.gasPrice };
  const tip = suggestedTip(facts);
  return { type: 2, ...common, maxFeePerGas: facts.baseFee * 2n + tip, maxPriorityFeePerGas: tip, accessList: [] };
}
