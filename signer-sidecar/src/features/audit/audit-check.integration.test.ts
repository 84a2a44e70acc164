import { Registry } from 'prom-client';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { KEY, restore, TestLog } from '../../../test/audit/audit-fixture.ts';
import { metricOf, silent } from '../../../test/ledger/ledger-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Store } from '../../adapters/store/store.ts';
import { AuditCheck } from './audit-check.ts';

async function openStore(): Promise<EmbeddedStore> {
  const store = new EmbeddedStore('memory://', silent);
  onTestFinished(() => store.close());
  await store.whenReady();
  return store;
}

function checkOf(store: Store, clock: { now?: () => number } = {}): { check: AuditCheck; registry: Registry } {
  const registry = new Registry();
  const check = new AuditCheck({ store, publicKeys: () => [KEY.publicKey], registry, log: silent, ...clock });
  return { check, registry };
}

test('reports no faults for a growing log, and a fault for a changed entry until it is restored', async () => {
  const store = await openStore();
  const log = new TestLog();
  const { check, registry } = checkOf(store);
  // A log without any signature counts as verified.
  expect(await check.verifyTail()).toBe(0);
  expect(await metricOf(registry, 'quorum_signer_audit_faults', {})).toBe(0);
  // Log seals have their own chain, which makes no checkpoint due.
  const seals = new TestLog();
  seals.entry('n0/checkpoints');
  await restore(store, seals.end());
  expect(await check.verifyTail()).toBe(0);
  // A user's entry cannot be verified before a checkpoint covers it.
  const own = new TestLog();
  own.entry('n0');
  await restore(store, own.end());
  expect(await check.verifyTail()).toBeUndefined();
  await store.query('DELETE FROM audit');
  log.entry('n1');
  log.checkpoint();
  log.entry('n1');
  log.entry('n2');
  log.checkpoint();
  await restore(store, log.lines);
  expect(await check.verifyTail()).toBe(0);
  expect(await metricOf(registry, 'quorum_signer_audit_faults', {})).toBe(0);
  const before = log.lines.length;
  log.entry('n1', '1');
  log.checkpoint();
  await restore(store, log.lines.slice(before));
  await store.query(`UPDATE audit SET entry = replace(entry, '"value":"1"', '"value":"2"')`);
  expect(await check.verifyTail()).toBeGreaterThan(0);
  expect(await check.verifyTail()).toBeGreaterThan(0);
  expect(await metricOf(registry, 'quorum_signer_audit_faults', {})).toBeGreaterThan(0);
  await store.query(`UPDATE audit SET entry = replace(entry, '"value":"2"', '"value":"1"')`);
  expect(await check.verifyTail()).toBe(0);
});

test('sets the verified timestamp only after a full pass through the history', async () => {
  const store = await openStore();
  const log = new TestLog();
  for (const value of ['1', '2', '3']) {
    log.entry('n1', value);
    log.checkpoint();
  }
  await restore(store, log.lines);
  const { check, registry } = checkOf(store);
  const whole = () => metricOf(registry, 'quorum_signer_audit_verified_timestamp_seconds', {});
  expect(await check.verifyTail()).toBe(0);
  expect(await whole()).toBeUndefined();
  expect(await check.verifyHistory()).toBe(0);
  expect(await whole()).toBeCloseTo(Date.now() / 1000, -2);
});

test('drops the fault metric while the log cannot be verified, unless a fault was found', async () => {
  const store = await openStore();
  const log = new TestLog();
  log.entry('n1', '1');
  log.checkpoint();
  log.entry('n1', '1');
  log.checkpoint();
  await restore(store, log.lines);
  let now = 0;
  const { check, registry } = checkOf(store, { now: () => now });
  const faultMetric = () => metricOf(registry, 'quorum_signer_audit_faults', {});
  expect(await check.verifyTail()).toBe(0);
  await store.query('ALTER TABLE audit_checkpoints RENAME TO elsewhere');
  await expect(check.verifyTail()).rejects.toMatchObject({ code: '42P01' });
  now += 200_000;
  expect(await faultMetric()).toBe(0);
  now += 200_000;
  expect(await faultMetric()).toBeUndefined();
  await store.query('ALTER TABLE elsewhere RENAME TO audit_checkpoints');
  expect(await check.verifyTail()).toBe(0);
  expect(await faultMetric()).toBe(0);
  const before = log.lines.length;
  log.entry('n1', '1');
  log.checkpoint();
  await restore(store, log.lines.slice(before));
  await store.query(`UPDATE audit SET entry = replace(entry, '"value":"1"', '"value":"2"')`);
  expect(await check.verifyTail()).toBeGreaterThan(0);
  await store.query('ALTER TABLE audit_checkpoints RENAME TO elsewhere');
  now += 400_000;
  expect(await faultMetric()).toBeGreaterThan(0);
});

test('retries soon when the checkpoint key is not known yet', async () => {
  const store = await openStore();
  const registry = new Registry();
  let keys: string[] = [];
  const check = new AuditCheck({ store, publicKeys: () => keys, registry, log: silent });
  check.start();
  keys = [KEY.publicKey];
  await vi.waitFor(async () => expect(await metricOf(registry, 'quorum_signer_audit_faults', {})).toBe(0), {
    timeout: 40_000,
    interval: 200,
  });
  await check.stop();
});

async function storeWithLongLog(): Promise<EmbeddedStore> {
  const store = await openStore();
  const log = new TestLog();
  log.entry('n1');
  log.checkpoint();
  for (let entry = 0; entry < 500; entry += 1) log.entry('n1');
  log.checkpoint();
  await restore(store, log.lines);
  return store;
}

test('pauses longer while the event loop is busy', async () => {
  const store = await storeWithLongLog();
  const { check } = checkOf(store);
  const others = setInterval(() => {
    for (const until = performance.now() + 3; performance.now() < until; );
  }, 1);
  const started = performance.now();
  expect(await check.verifyTail()).toBe(0);
  clearInterval(others);
  // 100 batches of five lines, with 24 ms between them. Timers never fire early.
  expect(performance.now() - started).toBeGreaterThan(2_000);
});

test('stops without finishing a running verification', async () => {
  const store = await storeWithLongLog();
  const { check, registry } = checkOf(store);
  check.start();
  await new Promise((resolve) => setTimeout(resolve, 50));
  await check.stop();
  // The verification was cut short, so there is no result.
  expect(await metricOf(registry, 'quorum_signer_audit_faults', {})).toBeUndefined();
});

test('yields to the event loop during verification', async () => {
  const store = await storeWithLongLog();
  const { check } = checkOf(store);
  let turns = 0;
  const others = setInterval(() => (turns += 1), 1);
  expect(await check.verifyTail()).toBe(0);
  clearInterval(others);
  // 500 lines are verified in small batches, with a pause after each.
  expect(turns).toBeGreaterThan(30);
});

/** Statements that corrupt rows which a running check has already verified, and statements that restore them. */
const corruptions: [what: string, broken: string, mended: string][] = [
  [
    'a changed old entry',
    `UPDATE audit SET entry = replace(entry, 'alice', 'malice') WHERE sequence = 2`,
    `UPDATE audit SET entry = replace(entry, 'malice', 'alice')`,
  ],
  [
    'a removed old entry',
    `CREATE TABLE taken AS SELECT * FROM audit WHERE sequence = 2; DELETE FROM audit WHERE sequence = 2`,
    'INSERT INTO audit SELECT * FROM taken; DROP TABLE taken',
  ],
  [
    'two swapped old entries',
    'UPDATE audit SET sequence = 5 - sequence + 100 WHERE sequence IN (2, 3); UPDATE audit SET sequence = sequence - 100 WHERE sequence > 100',
    'UPDATE audit SET sequence = 5 - sequence + 100 WHERE sequence IN (2, 3); UPDATE audit SET sequence = sequence - 100 WHERE sequence > 100',
  ],
  [
    'a removed old checkpoint',
    'CREATE TABLE taken AS SELECT * FROM audit_checkpoints WHERE number = 2; DELETE FROM audit_checkpoints WHERE number = 2',
    'INSERT INTO audit_checkpoints SELECT * FROM taken; DROP TABLE taken',
  ],
  [
    'a removed last checkpoint',
    'CREATE TABLE taken AS SELECT * FROM audit_checkpoints ORDER BY number DESC LIMIT 1; DELETE FROM audit_checkpoints WHERE number IN (SELECT number FROM taken)',
    'INSERT INTO audit_checkpoints SELECT * FROM taken; DROP TABLE taken',
  ],
  [
    'a changed signature of an old checkpoint',
    `UPDATE audit_checkpoints SET signature = replace(signature, '0x', '0y') WHERE number = 2`,
    `UPDATE audit_checkpoints SET signature = replace(signature, '0y', '0x')`,
  ],
];

const waitOptions = { timeout: 40_000, interval: 100 };

describe('continuous verification', () => {
  const store = new EmbeddedStore('memory://', silent);
  const log = new TestLog();
  const { check, registry } = checkOf(store);
  const faultMetric = () => metricOf(registry, 'quorum_signer_audit_faults', {});
  const run = async (sql: string) => {
    for (const statement of sql.split('; ')) await store.query(statement);
  };
  const grow = async () => {
    const before = log.lines.length;
    log.entry('n1');
    log.checkpoint();
    await restore(store, log.lines.slice(before));
  };

  beforeAll(async () => {
    await store.whenReady();
    for (let checkpoint = 0; checkpoint < 6; checkpoint += 1) await grow();
    check.start(100);
  });
  afterAll(async () => {
    await check.stop();
    await store.close();
  });

  test.each(corruptions)('reports %s until the log is restored', async (_, broken, repaired) => {
    await vi.waitFor(async () => expect(await faultMetric()).toBe(0), waitOptions);
    await run(broken);
    await vi.waitFor(async () => expect(await faultMetric()).toBeGreaterThan(0), waitOptions);
    // A valid new tail must not clear the fault.
    await grow();
    await check.verifyTail().catch(() => undefined);
    expect(await faultMetric()).toBeGreaterThan(0);
    await run(repaired);
    await vi.waitFor(async () => expect(await faultMetric()).toBe(0), waitOptions);
  });
});

test('reports a missing checkpoint that is followed by later ones', async () => {
  const store = await openStore();
  const log = new TestLog();
  for (let checkpoint = 0; checkpoint < 2; checkpoint += 1) {
    log.entry('n1');
    log.checkpoint();
  }
  const { check } = checkOf(store);
  await restore(store, log.lines);
  expect(await check.verifyTail()).toBe(0);
  const before = log.lines.length;
  log.entry('n1');
  log.checkpoint();
  const after = log.lines.length;
  log.entry('n1');
  log.checkpoint();
  await restore(store, log.lines.slice(after));
  expect(await check.verifyTail()).toBe(1);
  await restore(store, log.lines.slice(before, after));
  expect(await check.verifyTail()).toBe(0);
});

test('drops the fault metric while the history query keeps failing', async () => {
  const store = await openStore();
  const log = new TestLog();
  log.entry('n1');
  log.checkpoint();
  await restore(store, log.lines);
  let now = 0;
  let isResponding = true;
  const query: EmbeddedStore['query'] = (sql, parameters) => {
    if (!isResponding && sql.includes('sha256')) return Promise.reject(new Error('canceling statement'));
    return store.query(sql, parameters);
  };
  const registry = new Registry();
  const parts = { publicKeys: () => [KEY.publicKey], registry, log: silent, now: () => now };
  const check = new AuditCheck({ ...parts, store: { kind: 'embedded', query } });
  const faultMetric = () => metricOf(registry, 'quorum_signer_audit_faults', {});
  check.start(50);
  await vi.waitFor(async () => expect(await faultMetric()).toBe(0), waitOptions);
  isResponding = false;
  await vi.waitFor(async () => {
    now += 100_000;
    await check.verifyTail();
    expect(await faultMetric()).toBeUndefined();
  }, waitOptions);
  isResponding = true;
  await vi.waitFor(async () => expect(await faultMetric()).toBe(0), waitOptions);
  await check.stop();
});

test('restarts the history pass at a higher speed when rows are modified', async () => {
  const store = await openStore();
  const log = new TestLog();
  for (let entry = 0; entry < 50_000; entry += 1) log.entry('n1');
  log.checkpoint();
  await restore(store, log.lines.slice(-1));
  let changes = 0;
  /** `rested`: whether a timer of half the normal pause, started at the previous statement, has fired. */
  const statements: { to: number; rested: boolean }[] = [];
  let pause = { over: true };
  /** Simulates a database in which all entries are present and valid. */
  const query: EmbeddedStore['query'] = async <Row extends object>(sql: string, parameters?: unknown[]) => {
    if (sql.includes('pg_stat')) return [{ counts: String(changes) }] as unknown as Row[];
    if (!sql.includes('sha256')) return store.query<Row>(sql, parameters);
    const [from, to] = parameters as [number, number];
    if (to - from === 250) statements.push({ to, rested: pause.over });
    const started = { over: false };
    setTimeout(() => Object.assign(started, { over: true }), 50);
    pause = started;
    return [{ found: to - from, wrong: 0, at: null, previous: '' }] as unknown as Row[];
  };
  const parts = { publicKeys: () => [KEY.publicKey], registry: new Registry(), log: silent };
  const check = new AuditCheck({ ...parts, store: { kind: 'embedded', query } });
  await check.verifyTail();
  const round = check.verifyHistory();
  changes += 1;
  expect(await round).toBe(0);
  const restart = statements.findLastIndex(({ to }) => to === statements[0]!.to);
  const [interrupted, hurried] = [statements.slice(0, restart), statements.slice(restart)];
  expect(interrupted.length).toBeGreaterThan(0);
  expect(hurried).toHaveLength(200);
  // Timers fire in the order in which they are due, so a normal pause never ends before the shorter timer.
  expect(interrupted.slice(1).every(({ rested }) => rested)).toBe(true);
  expect(hurried.slice(1).some(({ rested }) => !rested)).toBe(true);
});
