import { rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { type AuditReport, AuditVerifier, verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { bytes, type IndexEntry, readArchive } from '@quorum-operator/common/formats/backup/archive.ts';
import { BackupError, outOfMemory } from '@quorum-operator/common/formats/backup/failure.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import type { TarFile } from '@quorum-operator/common/formats/backup/tar.ts';
import { openPglite } from '../../adapters/store/pglite.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { exportAudit } from '../audit/export.ts';
import { linesOf } from './lines.ts';
import { loadDatabase } from './load.ts';
import { checkObjects, type StoredData } from './objects.ts';

type Expected = Pick<BackupConfig, 'expected' | 'objects' | 'signers' | 'databases' | 'scratchDirectory'>;

/**
 * @param archive the encrypted bytes, as read from the destination
 * @returns the archive's index
 * @throws BackupError RestoreFailed naming what could not be restored, or BackupFailed if the test could not run
 */
export async function testRestore(
  archive: AsyncIterable<Uint8Array>,
  manifest: Manifest,
  identity: string,
  config: Expected,
): Promise<IndexEntry[]> {
  const restoreTest = new RestoreTest(config);
  try {
    const index = await readArchive(archive, [identity], (file) => restoreTest.take(file), manifest.archive);
    await restoreTest.end();
    return index;
  } catch (error) {
    if (error instanceof BackupError) throw error;
    throw new BackupError('RestoreFailed', `backup ${manifest.name} cannot be restored: ${messageOf(error)}`, {
      cause: error,
    });
  } finally {
    await restoreTest.close();
  }
}

interface Loading {
  readonly input: PassThrough;
  readonly done: Promise<void>;
}

class RestoreTest {
  readonly #config: Expected;
  /** By path. */
  readonly #objects = new Map<string, StoredData>();
  /** By path without the piece number. */
  readonly #streams = new Map<string, Loading>();

  constructor(config: Expected) {
    this.#config = config;
  }

  async take({ path, body }: TarFile): Promise<void> {
    if (path.startsWith('objects/')) {
      const object = JSON.parse((await bytes(body)).toString('utf8')) as { data?: StoredData; binaryData?: StoredData };
      this.#objects.set(path, { ...object.data, ...object.binaryData });
      return;
    }
    const [, stream] = /^((?:databases|audit)\/.*\.ndjson)\.\d{6}$/.exec(path) ?? [];
    if (stream === undefined) return;
    const loading = this.#streams.get(stream) ?? (await this.#begin(stream));
    if (loading.input.writableEnded)
      throw new Error(`${path} is not adjacent to the other parts of its file in the archive`);
    for await (const chunk of body) {
      if (!loading.input.write(chunk)) await Promise.race([drained(loading.input), loading.done]);
    }
  }

  /** Starts a stream after the previous one has finished, so that only the largest database must fit in memory. */
  async #begin(stream: string): Promise<Loading> {
    await this.#finish();
    const input = new PassThrough();
    const lines = linesOf(input);
    const signer = /^(?:databases\/signer-|audit\/)(.+)\.ndjson$/.exec(stream)?.[1];
    const publicKeys = this.#config.signers.find(({ name }) => name === signer)?.publicKeys ?? [];
    const work = stream.startsWith('audit/')
      ? verifyAuditLog(lines, publicKeys, stream)
      : this.#load(lines, publicKeys, stream);
    const done = work.finally(() => input.resume());
    done.catch(() => undefined);
    const loading = { input, done };
    this.#streams.set(stream, loading);
    return loading;
  }

  async end(): Promise<void> {
    await checkObjects(this.#objects, this.#config);
    for (const { name, database, audit } of this.#config.signers) {
      if (database) this.#assertPresent(`databases/signer-${name}.ndjson`);
      if (audit) this.#assertPresent(`audit/${name}.ndjson`);
    }
    for (const { name } of this.#config.databases) this.#assertPresent(`databases/tessera-${name}.ndjson`);
    await this.#finish();
  }

  async #finish(): Promise<void> {
    for (const { input, done } of this.#streams.values()) {
      input.end();
      await done;
    }
  }

  #load(lines: AsyncIterable<string>, publicKeys: readonly string[], stream: string): Promise<void> {
    return verifyDump(lines, publicKeys, stream, join(this.#config.scratchDirectory, basename(stream)));
  }

  #assertPresent(stream: string): void {
    if (!this.#streams.has(stream)) throw new Error(`${stream} is missing from the archive`);
  }

  async close(): Promise<void> {
    for (const { input } of this.#streams.values()) input.destroy();
  }
}

/** With these settings, Postgres skips the WAL for tables created in the transaction that fills them, and flushes no commit. */
const SETTINGS = ['wal_level=minimal', 'max_wal_senders=0', 'fsync=off'];
const DISK_FULL = '53100';

/** Loads a dump into a temporary database. For a signer, also verifies the audit log in it. */
async function verifyDump(
  lines: AsyncIterable<string>,
  publicKeys: readonly string[],
  source: string,
  directory: string,
): Promise<void> {
  const database = await openPglite(directory, SETTINGS);
  try {
    await database.transaction(async (tx) => {
      const queries: Queries = {
        query: async <Row>(sql: string, parameters: unknown[] = []) => (await tx.query<Row>(sql, parameters)).rows,
      };
      const exec = (sql: string) => tx.exec(sql);
      const { header } = await loadDatabase(queries, lines, { exec });
      if (header.kind !== 'signer') return;
      const verifier = new AuditVerifier({ publicKey: publicKeys });
      await exportAudit(queries, (line) => verifier.line(line.trimEnd()), { tail: true });
      assertAuditValid(verifier.end(), `the audit log in ${source}`);
    });
  } catch (error) {
    if ((error as { code?: string }).code === DISK_FULL) throw outOfMemory(source);
    throw new Error(`${source}: ${messageOf(error)}`, { cause: error });
  } finally {
    await database.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function verifyAuditLog(
  lines: AsyncIterable<string>,
  publicKeys: readonly string[],
  source: string,
): Promise<void> {
  assertAuditValid(await verifyAudit(lines, { publicKey: publicKeys }), source);
}

function assertAuditValid(report: AuditReport, source: string): void {
  // Accept a log with an intact hash chain that has no checkpoint yet.
  const [fault] = report.faults;
  const unsigned =
    report.checkpoints === 0 && report.faultsTotal === 1 && fault?.what.startsWith('there is no checkpoint');
  if (!report.ok && !unsigned) throw new Error(`${source}: ${report.faults[0]?.what} (${report.faultsTotal} faults)`);
}

function drained(stream: PassThrough): Promise<void> {
  return new Promise((resolve) => {
    stream.once('drain', resolve).once('close', resolve);
  });
}
