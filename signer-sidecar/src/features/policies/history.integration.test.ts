import { createHash } from 'node:crypto';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import pino from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PolicyHistory } from './history.ts';

const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));

beforeAll(() => store.whenReady());
afterAll(() => store.close());

const named = (name: string) => compilePolicies([policy.parse({ name, everyone: true })]);

test('stores each distinct policy list once, under its SHA-256', async () => {
  let now = named('one');
  const gateways = [1, 2].map(() => new PolicyHistory(store, 'alpha', { snapshot: () => now }));
  const recordAll = () => Promise.all(gateways.map((gateway) => gateway.record()));
  await recordAll();
  now = named('two');
  await recordAll();
  now = named('one');
  await recordAll();
  const rows = await store.query<{ hash: string; document: string }>('SELECT hash, document FROM policies');
  expect(rows.map(({ document }) => JSON.parse(document)[0].name).sort()).toEqual(['one', 'two']);
  for (const { hash, document } of rows) expect(createHash('sha256').update(document).digest('hex')).toBe(hash);
});

test('stores the policies on the next attempt after a database outage', async () => {
  let databaseDown = true;
  const query: EmbeddedStore['query'] = (...args) =>
    databaseDown ? Promise.reject(new Error('away')) : store.query(...args);
  const gateway = new PolicyHistory({ query }, 'bravo', { snapshot: () => named('later') });
  await expect(gateway.record()).rejects.toThrow('away');
  databaseDown = false;
  await gateway.record();
  expect(await store.query("SELECT hash FROM policies WHERE organization = 'bravo'")).toHaveLength(1);
});

test('stores no version that the quorum may not have confirmed', async () => {
  const snapshot = { ...named('unconfirmed'), isProvisional: true };
  const gateway = new PolicyHistory(store, 'charlie', { snapshot: () => snapshot });
  await gateway.record();
  await gateway.payees.load(snapshot);
  expect(await store.query("SELECT hash FROM policies WHERE organization = 'charlie'")).toEqual([]);
});

test('stores the current version again after the database has lost it', async () => {
  const snapshot = named('lost');
  const gateway = new PolicyHistory(store, 'delta', { snapshot: () => snapshot });
  await gateway.record();
  await store.query("DELETE FROM policy_versions WHERE organization = 'delta'");
  await gateway.payees.load(snapshot, ['another version']);
  expect(await store.query("SELECT hash FROM policies WHERE organization = 'delta'")).toEqual([
    { hash: snapshot.hash },
  ]);
});
