import { Registry } from 'prom-client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { silent } from '../../../test/ledger/ledger-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { AuditCheck } from './audit-check.ts';
import { accountCheckpointKey, Checkpointer, defaultCheckpoints } from './checkpoints.ts';
import { auditEntry, NO_DIGEST, ownOrigin } from './entry.ts';
import { AuditLog } from './log.ts';

const store = new EmbeddedStore('memory://', silent);
const hsm = new MemoryHsm(1);
const key = accountCheckpointKey(hsm, hsm.account);
const organization = 'alpha';
const audit = new AuditLog({ store, node: 'own', organization });

/** Three checkpoints, each after three entries of this gateway and one of another. */
beforeAll(async () => {
  await store.whenReady();
  const other = new AuditLog({ store, node: 'other', organization });
  const options = { ...defaultCheckpoints, everyEntries: 1 };
  const checkpointer = new Checkpointer({ store, audit, key, organization, chainId: 1, log: silent, options });
  const entry = auditEntry(ownOrigin('n', 'self-test', 'original'), hsm.account, NO_DIGEST, {
    kind: 'checkpoint',
    number: 1,
  });
  for (let round = 0; round < 3; round += 1) {
    await audit.commit([entry, entry]);
    await audit.commit([entry]);
    await other.commit([entry]);
    await checkpointer.poll();
  }
  await store.query('ALTER TABLE audit DISABLE TRIGGER ALL');
});
afterAll(() => store.close());

/** Returns the fault count, and the writers whose entries were fetched. */
async function verifyTail(queries: Queries): Promise<{ faults: number | undefined; fetched: string[] }> {
  const fetched = new Set<string>();
  const query: Queries['query'] = async <Row extends object>(sql: string, parameters?: unknown[]) => {
    const rows = await queries.query<Row>(sql, parameters);
    for (const row of rows) if ('entry' in row && 'writer' in row) fetched.add(String(row.writer));
    return rows;
  };
  const parts = { publicKeys: () => [key.name()!.publicKey], own: audit.own, registry: new Registry(), log: silent };
  const faults = await new AuditCheck({ ...parts, store: { kind: 'embedded', query } }).verifyTail();
  return { faults, fetched: [...fetched] };
}

test("fetches only another gateway's entries from an intact log", async () => {
  expect(await verifyTail(store)).toEqual({ faults: 0, fetched: ['other'] });
});

const FORGED = "replace(entry, 'original', 'forged')";

test.each([
  ['changed', `UPDATE audit SET entry = ${FORGED}`],
  ['rehashed', `UPDATE audit SET entry = ${FORGED}, hash = encode(sha256(convert_to(${FORGED}, 'UTF8')), 'hex')`],
  ['removed', 'DELETE FROM audit'],
  ['moved', 'UPDATE audit SET sequence = 100'],
])("reports a %s entry of this gateway at any position of a checkpoint's range", async (_, sql) => {
  for (const sequence of [4, 5, 6]) {
    const undone = new Error('put back');
    const work = store.transaction(async (queries) => {
      await queries.query(`${sql} WHERE writer = 'own' AND sequence = ${sequence}`);
      expect((await verifyTail(queries)).faults).toBeGreaterThan(0);
      throw undone;
    });
    await expect(work).rejects.toBe(undone);
  }
});
