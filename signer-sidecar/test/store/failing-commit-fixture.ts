import type { Store } from '../../src/adapters/store/store.ts';

/** Makes inserts into this table fail at COMMIT. Returns a function that removes the fault. */
export async function failCommits(store: Store, table: string): Promise<() => Promise<void>> {
  await store.query(`CREATE FUNCTION no_commit() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN RAISE EXCEPTION 'no room on the disk'; END $$`);
  await store.query(`CREATE CONSTRAINT TRIGGER no_commit AFTER INSERT ON ${table} DEFERRABLE INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION no_commit()`);
  return async () => {
    await store.query('DROP FUNCTION no_commit CASCADE');
  };
}
