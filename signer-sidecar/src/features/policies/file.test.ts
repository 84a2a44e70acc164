import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { policy } from '@quorum-operator/common/api/policies.ts';
import {
  ACCOUNTS_FILE,
  accountsDocument,
  POLICIES_FILE,
  policiesDocument,
  policiesHash,
  STATEMENT_TOKENS_FILE,
} from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import pino from 'pino';
import { afterEach, expect, test } from 'vitest';
import { PolicyFile } from './file.ts';

/** Simulates a ConfigMap mount: files are symlinks into `..data`, a symlink that kubelet swaps atomically. */
class Mount {
  readonly folder = mkdtempSync(join(tmpdir(), 'quorum-policies-'));
  #version = 0;

  put(text: string, tokens?: string[]): void {
    this.#version += 1;
    const version = `..version-${this.#version}`;
    mkdirSync(join(this.folder, version));
    writeFileSync(join(this.folder, version, POLICIES_FILE), text);
    writeFileSync(join(this.folder, version, ACCOUNTS_FILE), accountsDocument([{ name: 'default' }]));
    if (tokens) writeFileSync(join(this.folder, version, STATEMENT_TOKENS_FILE), JSON.stringify(tokens));
    symlinkSync(version, join(this.folder, '..data_tmp'));
    renameSync(join(this.folder, '..data_tmp'), join(this.folder, '..data'));
    if (this.#version === 1) symlinkSync(join('..data', POLICIES_FILE), this.file);
  }

  get file(): string {
    return join(this.folder, POLICIES_FILE);
  }
}

const named = (...names: string[]) => names.map((name) => policy.parse({ name, everyone: true }));

let mount: Mount;
let watched: PolicyFile | undefined;

/** By default polls so rarely that only the file watch can detect a change. */
function follow(pollMs = 600_000): PolicyFile {
  watched = new PolicyFile(mount.file, pino({ level: 'silent' }), pollMs);
  return watched;
}

afterEach(() => {
  watched?.close();
  rmSync(mount.folder, { recursive: true, force: true });
});

test('loads a changed mount without a restart', async () => {
  mount = new Mount();
  mount.put(policiesDocument(named('one')));
  const file = follow();
  expect(file.status()).toMatchObject({ hash: policiesHash(named('one')), count: 1 });
  mount.put(policiesDocument(named('one', 'two')));
  await until(() => file.snapshot()?.policies.length === 2);
  expect(file.status().hash).toBe(policiesHash(named('one', 'two')));
});

test('reloads the statement tokens of a signer without policies, and keeps its hash', async () => {
  const token = `0x${'ab'.repeat(20)}`;
  mount = new Mount();
  mount.put(policiesDocument([]));
  const file = follow();
  mount.put(policiesDocument([]), [`0x${'AB'.repeat(20)}`, token]);
  await expect.poll(() => file.snapshot()).toMatchObject({ statementTokens: [token], hash: policiesHash([]) });
  mount.put(policiesDocument([]), ['EURT']);
  await expect.poll(() => file.status().error).toContain(STATEMENT_TOKENS_FILE);
  expect(file.snapshot()?.statementTokens).toEqual([token]);
  mount.put(policiesDocument([]));
  await until(() => file.snapshot()?.statementTokens === undefined);
});

test.each([
  ['invalid JSON', '{"version":1,', 'policies.json is not JSON'],
  ['an unknown field', '{"version":1,"policies":[{"name":"a","everyone":true,"amount":"1"}]}', 'policies.0'],
  ['an unsupported version', '{"version":2,"policies":[]}', 'version'],
  ['an unknown time zone', policiesDocument([{ ...named('a')[0]!, timeZone: 'Mars/Base' }]), 'Mars/Base'],
])('keeps the previous policies and reports an error for %s', async (_name, text, message) => {
  mount = new Mount();
  mount.put(policiesDocument(named('one')));
  const file = follow();
  mount.put(text);
  await until(() => file.status().error !== undefined);
  expect(file.status()).toMatchObject({ hash: policiesHash(named('one')), count: 1 });
  expect(file.status().error).toContain(message);
  expect(file.failures()).toBe(1);
  mount.put(policiesDocument(named('three')));
  await until(() => file.status().hash === policiesHash(named('three')));
  expect(file.status().error).toBeUndefined();
});

test('has no policies until a missing file appears', async () => {
  mount = new Mount();
  const file = follow(50);
  expect(file.snapshot()).toBeUndefined();
  expect(file.status()).toMatchObject({ count: 0, error: expect.stringContaining('ENOENT') });
  mount.put(policiesDocument([]));
  await until(() => file.snapshot() !== undefined);
  expect(file.status()).toMatchObject({ hash: policiesHash([]), count: 0 });
});

test('keeps the policies when the file is deleted', async () => {
  mount = new Mount();
  mount.put(policiesDocument(named('one')));
  const file = follow(50);
  unlinkSync(mount.file);
  await until(() => file.status().error !== undefined);
  expect(file.snapshot()?.policies).toHaveLength(1);
});
