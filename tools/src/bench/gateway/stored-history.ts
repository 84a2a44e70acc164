import { randomBytes } from 'node:crypto';
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import type { Queries, Store } from '@quorum-operator/signer-sidecar/adapters/store/store.ts';
import { auditEntry, transactionPurpose } from '@quorum-operator/signer-sidecar/features/audit/entry.ts';
import { AuditLog } from '@quorum-operator/signer-sidecar/features/audit/log.ts';
import { CHAIN_ID, ISSUER } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import type { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { pino } from 'pino';
import { DATA, GAS, TO } from '../signer/transactions.ts';

const AT_ONCE = 2_000;
/** Autovacuum waits until a fifth of a table's rows are dead, and each transaction leaves two. This is halfway there. */
const SINCE_VACUUM = 0.05;

interface Account {
  readonly address: string;
  readonly keyId: string;
}

/** Stores `count` mined transactions with nonces from 0, each with its idempotency key, its amount and a valid audit entry. */
export async function storeHistory(postgres: TestPostgres, account: Account, count: number): Promise<void> {
  const store = new PostgresStore(postgres.config, pino({ level: 'silent' }), { queryTimeoutMs: 600_000 });
  try {
    await store.whenReady();
    await store.query(
      `INSERT INTO accounts (address, name, key_id, chain_id, genesis_sha256, config_hash)
       VALUES ($1, 'default', $2, $3, 'genesis', 'config')`,
      [account.address, account.keyId, CHAIN_ID],
    );
    await store.query('INSERT INTO nonces (address, next, compared) VALUES ($1, $2, $2)', [account.address, count]);
    await Promise.all([storeTransactions(store, account, count), storeAudit(store, account, count)]);
    await store.query('ANALYZE');
    await store.query('VACUUM audit, audit_heads');
    await store.query('CHECKPOINT');
  } finally {
    await store.close();
  }
}

async function storeTransactions(store: Queries, { address }: Account, count: number): Promise<void> {
  const insert = (status: string, from: number, to: number) =>
    store.query(
      `WITH new AS (
         INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node,
           created_at, idempotency_key)
         SELECT gen_random_uuid(), $1, n, $2, 'request', repeat(md5(n::text), 2), '0x' || repeat(md5(n::text), 11),
           '0x' || repeat(md5(n::text), 2), $3, 'alice', 'alpha-member', now() - make_interval(secs => ($6 - n) / 100.0),
           gen_random_uuid()::text
         FROM generate_series($4::int, $5::int - 1) AS n RETURNING *),
       amounts AS (
         INSERT INTO transaction_amounts (transaction_id, address, nonce, native, token, amount)
         SELECT id, address, nonce, 0, $7, 1 FROM new)
       INSERT INTO idempotency_keys (issuer, subject, key, request_hash, transaction_id, created_at)
       SELECT issuer, subject, idempotency_key, request_hash, id, created_at FROM new`,
      [address, status, ISSUER, from, to, count, TO],
    );
  const vacuumed = Math.round(count * (1 - SINCE_VACUUM));
  await insert('mined', 0, vacuumed);
  await store.query('VACUUM transactions, transaction_amounts, idempotency_keys');
  await insert('signed', vacuumed, count);
  await store.query("UPDATE transactions SET sent_at = now() WHERE status = 'signed'");
  await store.query("UPDATE transactions SET status = 'mined' WHERE status = 'signed'");
}

export async function storeAudit(store: Store, account: Account, count: number): Promise<void> {
  const log = new AuditLog({ store, node: 'alpha-member', organization: 'alpha' });
  const verdict = { result: 'allowed' as const, rules: ['scope rpc://eth_*', 'session', 'policy payments'] };
  const origin = { who: { issuer: ISSUER, subject: 'alice' }, method: 'eth_sendTransaction', verdict };
  const body = { type: 0 as const, chainId: CHAIN_ID, gas: GAS, gasPrice: 0n, to: TO, value: 0n, data: DATA };
  const entry = (nonce: number): AuditEntry =>
    auditEntry(origin, account, randomBytes(32), transactionPurpose(body, nonce));
  for (let from = 0; from < count; from += AT_ONCE) {
    const entries = Array.from({ length: Math.min(AT_ONCE, count - from) }, (_, index) => entry(from + index));
    await log.commit(entries, account.address);
  }
}
