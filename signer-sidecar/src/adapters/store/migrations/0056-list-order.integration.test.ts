import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { EmbeddedStore } from '../embedded.ts';
import { migrateTo, NEWEST_MIGRATION } from '../migrate.ts';

const account = `0x${'a'.repeat(40)}`;
const id = (n: number | string): string => `md5(${n}::text)::uuid`;

test('gives the rows of a closed database their times, and marks the requests that may be unsigned', async () => {
  const store = new EmbeddedStore('memory://', pino({ level: 'silent' }), { migrates: false });
  onTestFinished(() => store.close());
  await store.whenReady();
  await store.unguarded(async (queries, exec) => {
    await migrateTo(queries, exec, 54);
    // Request 1 is paid, 2 has a failed payment, 3 is a signed call, 4 is a partly signed file, and 5 has no transaction.
    await exec(`
      INSERT INTO accounts VALUES ('${account}', 'default', '01', 1, '', '');
      INSERT INTO approval_requests (id, address, kind, recipient, amount, issuer, subject, roles, policy, required_count,
        required_roles, created_at, expires_at)
      SELECT ${id('n')}, '${account}', kind, CASE WHEN kind = 'transfer' THEN '' END, n, '', '', '{}', '', 1, '{}', to_timestamp(n), now()
      FROM unnest('{transfer,transfer,call,file,transfer}'::text[]) WITH ORDINALITY AS r (kind, n);
      INSERT INTO approval_rows (approval_id, key, line) VALUES (${id(4)}, 'unsigned', 2);
      INSERT INTO approval_votes (approval_id, issuer, subject, roles) VALUES (${id(2)}, '', 'bob', '{}');
      INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node, created_at)
      SELECT ${id('n')}, '${account}', n, status, 'request', '', '', '', '', '', '', to_timestamp(10 + n)
      FROM unnest('{mined,failed,sent,mined}'::text[]) WITH ORDINALITY AS t (status, n);
      INSERT INTO signed_transfers (id, address, nonce, hash, issuer, subject, node, created_at)
      VALUES (${id(6)}, '${account}', 6, '', '', '', '', to_timestamp(16));
      INSERT INTO approved_calls VALUES (${id(3)}, ${id(3)}, '[]');
      INSERT INTO payments (transaction_id, approval_id, approvers) VALUES (${id(2)}, ${id(2)}, '[]'), (${id(4)}, ${id(4)}, '[]'),
        (${id(6)}, NULL, NULL),
        (${id(1)}, ${id(1)}, '[{"issuer": "a", "subject": "bob"}, {"issuer": "b", "subject": "bob"}, {"issuer": "a", "subject": "eve"}]');
      UPDATE database_identity SET closed = true`);
  });

  await store.unguarded((queries, exec) => migrateTo(queries, exec, NEWEST_MIGRATION));
  const column = async (value: string, from: string) =>
    (await store.query<{ value: unknown }>(`SELECT ${value} AS value FROM ${from} ORDER BY 1`)).map((row) => row.value);
  expect(await column("date_part('epoch', signed_at)", 'payments')).toEqual([11, 12, 14, 16]);
  expect(await column("date_part('epoch', requested_at)", 'approval_votes')).toEqual([2]);
  expect(await column("subject || date_part('epoch', signed_at)", 'payment_approvers')).toEqual(['bob11', 'eve11']);
  expect(await column('amount::int', 'approval_requests WHERE may_be_unsigned')).toEqual([2, 4, 5]);
}, 120_000);
