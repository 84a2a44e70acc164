import { createReadStream } from 'node:fs';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { PrivateLine } from './private.ts';

/** Fixed responses that GoQuorum's Tessera client needs before it fetches payloads. */
const VERSIONS: Readonly<Record<string, string>> = {
  '/upcheck': "I'm up!",
  '/version': '24.4.1',
  '/version/api': '["1.0","2.0"]',
};

type Span = readonly [position: number, length: number];

/** Serves exported payloads to geth in place of Tessera, on a Unix socket that only the current user can access. */
export async function openPayloadServer(file: string): Promise<{ socket: string; close(): Promise<void> }> {
  const spans = await indexPayloads(file);
  const lines = await open(file, 'r');
  const payloadOf = async (digest: string): Promise<string | undefined> => {
    const span = spans.get(digest);
    if (span === undefined) return undefined;
    const [position, length] = span;
    const { buffer } = await lines.read(Buffer.alloc(length), 0, length, position);
    return (JSON.parse(buffer.toString()) as PrivateLine).payload;
  };
  const server = createServer(async ({ url = '' }, response) => {
    const version = VERSIONS[url];
    if (version !== undefined) return response.end(version);
    const key = /^\/transaction\/([^/?]+)(\?isRaw=false)?$/.exec(url)?.[1];
    const payload = key && (await payloadOf(`0x${Buffer.from(decodeURIComponent(key), 'base64').toString('hex')}`));
    if (!payload) return response.writeHead(404).end();
    response.end(JSON.stringify({ payload: Buffer.from(payload.slice(2), 'hex').toString('base64'), privacyFlag: 0 }));
  });
  // Not in the export directory, because a socket path is limited to about 100 characters.
  const folder = await mkdtemp(join(tmpdir(), 'quorum-export-'));
  const socket = join(folder, 'tm.ipc');
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(socket, resolve));
  return {
    socket,
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      await lines.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Indexes the lines that have a payload by digest. The payloads themselves may not fit in memory. */
async function indexPayloads(file: string): Promise<Map<string, Span>> {
  const spans = new Map<string, Span>();
  let position = 0;
  for await (const line of createInterface({ input: createReadStream(file) })) {
    const length = Buffer.byteLength(line);
    const { digest, payload } = JSON.parse(line) as PrivateLine;
    if (payload !== undefined) spans.set(digest, [position, length]);
    position += length + 1;
  }
  return spans;
}
