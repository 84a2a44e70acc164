import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { POLICIES_FILE, policiesDocument, policiesHash } from '@quorum-operator/common/policies/document.ts';
import pino from 'pino';
import { afterEach, expect, test } from 'vitest';
import { until } from '../../../test/gateway/door-fixture.ts';
import { PolicyFile } from './file.ts';

/** A folder as kubelet mounts a ConfigMap: the files are links into `..data`, itself a link that is replaced at once. */
class Mount {
  readonly folder = mkdtempSync(join(tmpdir(), 'quorum-policies-'));
  #version = 0;

  put(text: string): void {
    this.#version += 1;
    const version = `..version-${this.#version}`;
    mkdirSync(join(this.folder, version));
    writeFileSync(join(this.folder, version, POLICIES_FILE), text);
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

/** So slow a poll that only the watch can have seen a change. */
function follow(pollMs = 600_000): PolicyFile {
  watched = new PolicyFile(mount.file, pino({ level: 'silent' }), pollMs);
  return watched;
}

afterEach(() => {
  watched?.close();
  rmSync(mount.folder, { recursive: true, force: true });
});

test('a change of the mount is in force within seconds, without a restart', async () => {
  mount = new Mount();
  mount.put(policiesDocument(named('one')));
  const file = follow();
  expect(file.status()).toMatchObject({ hash: policiesHash(named('one')), count: 1 });
  mount.put(policiesDocument(named('one', 'two')));
  await until(() => file.snapshot()?.policies.length === 2);
  expect(file.status().hash).toBe(policiesHash(named('one', 'two')));
});

test.each([
  ['text that is not JSON', '{"version":1,', 'policies.json is not JSON'],
  ['an unknown field', '{"version":1,"policies":[{"name":"a","everyone":true,"amount":"1"}]}', 'policies.0'],
  ['another version', '{"version":2,"policies":[]}', 'version'],
  ['a time zone that does not exist', policiesDocument([{ ...named('a')[0]!, timeZone: 'Mars/Base' }]), 'Mars/Base'],
])('%s leaves the former in force and says so', async (_name, text, message) => {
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

test('a file that is not there gives no policies, which allows nothing, until it comes', async () => {
  mount = new Mount();
  const file = follow(50);
  expect(file.snapshot()).toBeUndefined();
  expect(file.status()).toMatchObject({ count: 0, error: expect.stringContaining('ENOENT') });
  mount.put(policiesDocument([]));
  await until(() => file.snapshot() !== undefined);
  expect(file.status()).toMatchObject({ hash: policiesHash([]), count: 0 });
});

test('a file that goes away leaves its policies in force', async () => {
  mount = new Mount();
  mount.put(policiesDocument(named('one')));
  const file = follow(50);
  unlinkSync(mount.file);
  await until(() => file.status().error !== undefined);
  expect(file.snapshot()?.policies).toHaveLength(1);
});
