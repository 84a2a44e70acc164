import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { EmbeddedStore } from '../embedded.ts';
import { migrateTo, NEWEST_MIGRATION } from '../migrate.ts';

const account = `0x${'a'.repeat(40)}`;

test('takes the nonces that eth_signTransaction signed from the audit log of a closed database', async () => {
  const store = new EmbeddedStore('memory://', pino({ level: 'silent' }), { migrates: false });
  onTestFinished(() => store.close());
  await store.whenReady();
  await store.unguarded((queries, exec) => migrateTo(queries, exec, 42));
  await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, '', '')", [account]);
  await store.query('INSERT INTO nonces VALUES ($1, 3)', [account]);
  const entries = [
    [2, 'eth_signTransaction', 'allowed'],
    [3, 'eth_signTransaction', 'allowed'],
    [4, 'eth_signTransaction', 'refused'],
    [5, 'eth_sendTransaction', 'allowed'],
  ] as const;
  for (const [nonce, method, result] of entries) {
    const purpose = { call: { arguments: ['\0"kind":"transaction","nonce":9,'] }, kind: 'transaction', nonce, type: 0 };
    const entry = canonicalJson({ account, method, purpose, verdict: { result, rules: [] } });
    await store.query("INSERT INTO audit VALUES ('n1', $1, '', '', $2)", [nonce, entry]);
  }
  await store.query('UPDATE database_identity SET closed = true');

  await store.unguarded((queries, exec) => migrateTo(queries, exec, NEWEST_MIGRATION));
  expect(await store.query('SELECT address, nonce::int, hash FROM signed_nonces')).toEqual([
    { address: account, nonce: 3, hash: null },
  ]);
  expect(await store.query('SELECT compared::int FROM nonces')).toEqual([{ compared: 3 }]);
}, 120_000);
