/** Replays a signer's system calls, to find what a power loss would lose at each step of a transaction. */
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { findProgram, run } from '@quorum-operator/common/test/programs/process.ts';
import { afterAll, expect, test } from 'vitest';
import { CREATING } from './durable-directory.ts';
import { openPglite } from './pglite.ts';

const importing = (path: string) => `await import(${JSON.stringify(import.meta.resolve(path))})`;

const SCRIPT = `
  const { writeSync } = await import('node:fs');
  const { EmbeddedStore } = ${importing('./embedded.ts')};
  const { MemoryHsm, noCheckpoints } = ${importing('../../../test/accounts/memory-hsm-fixture.ts')};
  const { readySigner, user } = ${importing('../../../test/signing/signer-fixture.ts')};
  const step = (name) => void writeSync(1, 'step ' + name);
  const store = new EmbeddedStore(process.argv[1], { info() {}, error: console.error });
  const hsm = new MemoryHsm(1);
  const block = { gasLimit: '0x3938700', timestamp: '0xffffffff' };
  const call = async (method) => {
    if (method === 'eth_sendRawTransaction') step('send');
    return { eth_getBlockByNumber: block, txpool_inspect: { queued: {} } }[method] ?? '0x0';
  };
  const chain = { call, batch: (calls) => Promise.all(calls.map(async ({ method }) => ({ result: await call(method) }))) };
  const signer = await readySigner(hsm.account, { store, hsm, chain, checkpoints: noCheckpoints });
  hsm.before = async () => step('sign');
  const transaction = { from: hsm.account.address, to: hsm.account.address, gas: '0x5208' };
  // The second transaction counts, because the first also commits the account's set-up.
  for (const _ of [1, 2]) {
    step('request');
    await signer.handle('eth_sendTransaction', [transaction], { identity: user('alice'), rules: [] });
  }
  await store.query('CHECKPOINT');
  step('checkpoint');
  process.exit();`;

const root = realpathSync(mkdtempSync(join(tmpdir(), 'durable-')));
afterAll(() => rmSync(root, { recursive: true }));

interface Step {
  /** The files and folders that have changed since their last flush. */
  readonly unflushed: string[];
  /** Whether the write-ahead log was flushed since the previous step. */
  readonly hasCommitted: boolean;
}

function stepsOf(trace: string, directory: string): Map<string, Step> {
  const steps = new Map<string, Step>();
  const unflushed = new Set<string>();
  let hasCommitted = false;
  for (const line of trace.split('\n')) {
    const [, call = '', file = ''] = /^\d+ +(\w+)\((?:\d+<([^>]*)>)?/.exec(line) ?? [];
    const [named = '', target = ''] = [...line.matchAll(/"([^"]*)"/g)].map(([, text]) => text!);
    const isCreated = call.startsWith('unlink') && named === join(directory, CREATING);
    if (isCreated || named.startsWith('step ')) {
      const paths = [...unflushed].filter((path) => path.startsWith(root)).map((path) => relative(directory, path));
      steps.set(isCreated ? 'created' : named.slice('step '.length), { unflushed: paths, hasCommitted });
      hasCommitted = false;
    } else if (call === 'fsync') hasCommitted = (unflushed.delete(file) && file.includes('/pg_wal/0')) || hasCommitted;
    else if (call.includes('write')) unflushed.add(file);
    else if (call.startsWith('unlink')) unflushed.delete(named);
    else if (call.startsWith('mkdir') || line.includes('O_CREAT|O_TRUNC')) unflushed.add(dirname(named));
    else if (call.startsWith('rename')) {
      if (unflushed.delete(named)) unflushed.add(target);
      unflushed.add(dirname(target));
    }
  }
  return steps;
}

test.skipIf(!(await findProgram('strace')))(
  'flushes a new database, the audit entry before signing, the transaction before sending, and a checkpoint (strace)',
  async () => {
    const [directory, trace] = [join(root, 'traced'), join(root, 'trace')];
    const calls = 'trace=/^(fsync|p?write(64|v)?|openat|(mkdir|rename|unlink)(at2?)?)$';
    const node = [process.execPath, '--input-type=module', '-e', SCRIPT, directory];
    await run('strace', ['--seccomp-bpf', '-f', '-y', '-s', '16', '-e', calls, '-o', trace, ...node]);
    const steps = stepsOf(readFileSync(trace, 'utf8'), directory);

    expect([...steps.keys()]).toEqual(['created', 'request', 'sign', 'send', 'checkpoint']);
    expect(steps.get('created')!.unflushed).toEqual([]);
    for (const name of ['sign', 'send']) {
      const { hasCommitted, unflushed } = steps.get(name)!;
      expect([name, hasCommitted, unflushed.filter((path) => path.startsWith('pg_wal'))]).toEqual([name, true, []]);
    }
    // Any Postgres resets pg_subtrans at its start, and relies on a table file's flush for its entry in the folder.
    expect(steps.get('checkpoint')!.unflushed.filter((path) => !/^(pg_subtrans.*|base\/\d+)$/.test(path))).toEqual([]);
  },
);

test('creates the database again if a power loss interrupted its creation', async () => {
  const directory = mkdtempSync(join(root, 'interrupted-'));
  for (const file of [CREATING, 'PG_VERSION']) writeFileSync(join(directory, file), '');
  await using database = await openPglite(directory);
  await database.exec('CREATE TABLE kept ()');
  expect(readdirSync(directory)).not.toContain(CREATING);
});
