import { isUtf8 } from 'node:buffer';
import { createReadStream, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type { ArchiveFile } from '@quorum-operator/common/formats/backup/archive.ts';
import { BackupError } from '@quorum-operator/common/formats/backup/failure.ts';
import { Agent, type Dispatcher, request } from 'undici';
import { addressesOf } from '../unsealing/gateways.ts';
import { BEGIN_DUMP, dumpDatabase } from './dump.ts';
import { linesOf } from './lines.ts';
import { postgresClient } from './postgres.ts';

/**
 * Streams of unknown length are cut into pieces of this size, because tar needs sizes up front and plaintext must not
 * touch a disk.
 */
const PIECE_BYTES = 4 * 1024 * 1024;

/** Deadline for copying the embedded database of a Tessera that is starting or constantly writing. */
const EMBEDDED_MS = 120_000;

/** Time that a signer's database gets to restart or fail over. */
const UNAVAILABLE_MS = 60_000;

const IDENTITY_ROW = '{"t":"database_identity",';

/** Reads each file when the archive reaches it. Throws BackupError SourceUnreadable naming the source. */
export async function* backupFiles(config: BackupConfig): AsyncGenerator<ArchiveFile> {
  yield* objects(config);
  const resources = readFileSync(config.resourcesFile);
  yield { path: 'resources.json', content: 'Resources', size: resources.length, body: [resources] };
  for (const signer of config.signers) {
    if (signer.database) yield* pieces(`databases/signer-${signer.name}.ndjson`, 'SignerDatabase', signerDump(signer));
    if (signer.audit)
      yield* pieces(
        `audit/${signer.name}.ndjson`,
        'AuditLog',
        streamFromGateway(signer, '/audit?limit=1000&tail=true'),
      );
  }
  for (const database of config.databases)
    yield* pieces(`databases/tessera-${database.name}.ndjson`, 'TesseraDatabase', databaseText(database));
  for (const tessera of config.embedded) yield await databaseFile(tessera);
  if (config.logsDirectory !== undefined) yield* logs(config.logsDirectory, '');
}

async function* objects(config: BackupConfig): AsyncGenerator<ArchiveFile> {
  for (const { content, directory, manifest } of config.objects) {
    const { kind, metadata } = manifest;
    let values: Record<string, Buffer>;
    try {
      // Entries that start with `..` are the kubelet's own.
      const keys = readdirSync(directory).filter((key) => !key.startsWith('..'));
      values = Object.fromEntries(keys.map((key) => [key, readFileSync(join(directory, key))]));
    } catch (error) {
      throw new BackupError('SourceUnreadable', `${kind} ${metadata.name}: ${messageOf(error)}`);
    }
    const text = Buffer.from(`${JSON.stringify({ ...manifest, ...dataOf(kind, values) }, null, 2)}\n`);
    yield { path: `objects/${kind}-${metadata.name}.json`, content, size: text.length, body: [text] };
  }
}

function dataOf(kind: 'Secret' | 'ConfigMap', values: Record<string, Buffer>): Record<string, unknown> {
  const base64 = (entries: [string, Buffer][]) =>
    Object.fromEntries(entries.map(([key, value]) => [key, value.toString('base64')]));
  const entries = Object.entries(values);
  if (kind === 'Secret') return { data: base64(entries) };
  const binary = entries.filter(([, value]) => !isUtf8(value));
  const texts = entries.filter(([, value]) => isUtf8(value)).map(([key, value]) => [key, value.toString('utf8')]);
  return { data: Object.fromEntries(texts), ...(binary.length > 0 ? { binaryData: base64(binary) } : {}) };
}

async function* pieces(path: string, content: string, source: AsyncIterable<Uint8Array>): AsyncGenerator<ArchiveFile> {
  let number = 0;
  let held: Uint8Array[] = [];
  let size = 0;
  const piece = (): ArchiveFile => {
    const file = { path: `${path}.${String(number).padStart(6, '0')}`, content, size, body: held };
    number += 1;
    [held, size] = [[], 0];
    return file;
  };
  for await (const chunk of source) {
    held.push(chunk);
    size += chunk.length;
    if (size >= PIECE_BYTES) yield piece();
  }
  if (size > 0 || number === 0) yield piece();
}

type SignerSource = BackupConfig['signers'][number];
type EmbeddedSource = BackupConfig['embedded'][number];

export function agentOf({ serverName, tls }: Pick<EmbeddedSource, 'serverName' | 'tls'>): Agent {
  return new Agent({
    connect: {
      ca: readFileSync(tls.caFile, 'utf8'),
      cert: readFileSync(tls.certFile, 'utf8'),
      key: readFileSync(tls.keyFile, 'utf8'),
      servername: serverName,
      timeout: 10_000,
    },
    headersTimeout: 300_000,
    bodyTimeout: 60_000,
  });
}

/** Waits until a gateway of each signer responds, with any status. A timeout is left for the next request to report. */
export async function waitForGateways(signers: readonly SignerSource[], withinMs: number): Promise<void> {
  const until = performance.now() + withinMs;
  for (const signer of signers) {
    const agent = agentOf(signer);
    try {
      while (performance.now() < until) {
        const responded = await request(`${signer.url}/`, { dispatcher: agent }).then(
          ({ body }) => body.dump().then(() => true),
          () => false,
        );
        if (responded) break;
        await sleep(2_000);
      }
    } finally {
      await agent.destroy();
    }
  }
}

/** Returns the URL with one of its host's addresses, so that it reaches one gateway of the signer. */
export function atAddress(url: string | URL, address: string): URL {
  const target = new URL(url);
  target.hostname = address.includes(':') ? `[${address}]` : address;
  return target;
}

async function requestWhenAvailable(url: string, dispatcher: Agent): Promise<Dispatcher.ResponseData> {
  const until = performance.now() + UNAVAILABLE_MS;
  for (;;) {
    const response = await request(url, { dispatcher });
    if (response.statusCode !== 503 || performance.now() > until) return response;
    await response.body.dump();
    // During an upgrade, only some gateways have the database.
    for (const address of await addressesOf(url, [])) {
      const other = await request(atAddress(url, address), { dispatcher }).catch(() => undefined);
      if (other?.statusCode === 200) return other;
      await other?.body.dump();
    }
    await sleep(1_000);
  }
}

/** Checks the dump's identity, because a gateway learns which database is expected up to a minute after the operator. */
async function* signerDump(signer: SignerSource): AsyncGenerator<Uint8Array> {
  let id: string | undefined;
  for await (const line of linesOf(streamFromGateway(signer, '/backup/database'))) {
    if (line.startsWith(IDENTITY_ROW)) id = (JSON.parse(line) as { r: { id: string } }).r.id;
    yield Buffer.from(`${line}\n`);
  }
  if (signer.databaseId === undefined || id === signer.databaseId) return;
  throw new BackupError(
    'SourceUnreadable',
    `the database of signer ${signer.name} is ${signer.databaseId}, but a gateway sent ${id ?? 'one without an id'}. See the status of the HsmSigner`,
  );
}

async function* streamFromGateway(signer: SignerSource, path: string): AsyncGenerator<Buffer> {
  const { name, url } = signer;
  const agent = agentOf(signer);
  const description = `${path.startsWith('/audit') ? 'the audit log' : 'the database'} of signer ${name}`;
  try {
    const { statusCode, body } = await requestWhenAvailable(`${url}${path}`, agent);
    if (statusCode !== 200) {
      const text = (await body.text()).slice(0, 300);
      throw new BackupError('SourceUnreadable', `${description}: the gateway returned HTTP ${statusCode} ${text}`);
    }
    yield* body;
  } catch (error) {
    if (error instanceof BackupError) throw error;
    throw new BackupError('SourceUnreadable', `${description}: ${messageOf(error)}`, { cause: error });
  } finally {
    await agent.destroy();
  }
}

/** Retries while the file is being written, because the Tessera sidecar then aborts the response. */
async function databaseFile(tessera: EmbeddedSource, withinMs = EMBEDDED_MS): Promise<ArchiveFile> {
  const { name, url } = tessera;
  const agent = agentOf(tessera);
  const until = performance.now() + withinMs;
  try {
    for (;;) {
      const found = await request(`${url}/backup/database`, { dispatcher: agent })
        .then(async ({ statusCode, headers, body }) => {
          if (statusCode !== 200)
            return `the Tessera sidecar returned HTTP ${statusCode} ${(await body.text()).slice(0, 300)}`;
          const file = /filename="([\w.]+)"/.exec(String(headers['content-disposition']))?.[1];
          return { file, content: Buffer.from(await body.arrayBuffer()) };
        })
        .catch((error: Error) => error.message);
      if (typeof found === 'object') {
        const { file, content } = found;
        const path = `databases/tessera-${name}/${file}`;
        return { path, content: 'TesseraDatabase', size: content.length, body: [content] };
      }
      if (performance.now() > until)
        throw new BackupError('SourceUnreadable', `the embedded database of ${name}: ${found.trim()}`);
      await sleep(1_000);
    }
  } finally {
    await agent.destroy();
  }
}

async function* databaseText(source: BackupConfig['databases'][number]): AsyncGenerator<Uint8Array> {
  const client = postgresClient(source);
  try {
    await client.connect();
    await client.query('BEGIN');
    await client.query(BEGIN_DUMP);
    yield* collected((write) =>
      dumpDatabase({ query: async (sql, values = []) => (await client.query(sql, values)).rows }, 'tables', write),
    );
    await client.query('COMMIT');
  } catch (error) {
    const message = `the database of ${source.name} at ${source.host}: ${messageOf(error)}`;
    throw new BackupError('SourceUnreadable', message, { cause: error });
  } finally {
    await client.end().catch(() => undefined);
  }
}

/** Turns a write callback into a stream with backpressure. */
async function* collected(work: (write: (text: string) => Promise<void>) => Promise<void>): AsyncGenerator<Uint8Array> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const done = work(async (text) => writer.write(Buffer.from(text))).then(
    () => writer.close(),
    (error: unknown) => writer.abort(error).catch(() => undefined),
  );
  yield* readable as unknown as AsyncIterable<Uint8Array>;
  await done;
}

async function* logs(root: string, relative: string): AsyncGenerator<ArchiveFile> {
  for (const entry of readdirSync(join(root, relative), { withFileTypes: true })) {
    const path = relative === '' ? entry.name : `${relative}/${entry.name}`;
    if (entry.isDirectory()) yield* logs(root, path);
    if (!entry.isFile()) continue;
    // If the file grows during the read, copy only its current length.
    const { size } = statSync(join(root, path));
    const body = size === 0 ? [] : createReadStream(join(root, path), { end: size - 1 });
    yield { path: `logs/${path}`, content: 'Logs', size, body };
  }
}
