import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { bodyTooLarge, memoryExhausted, parseError, unsupportedMedia } from './errors.ts';
import { noteLargeMessage } from './garbage.ts';
import { type Charge, CLIENT_GRACE_MS } from './memory-pool.ts';
import { Spool } from './spool.ts';

const decoder = new TextDecoder('utf-8', { fatal: true });

/** Approximate memory overhead per chunk. A chunked body can consist of single bytes. */
const CHUNK_BYTES = 256;

/** Includes the three types that geth accepts (rpc/http.go). A browser sends none of them without a preflight. */
const JSON_TYPE = /^application\/(json|json-rpc|jsonrequest|[a-z.-]+\+json)\s*(;|$)/i;

/**
 * Reads a JSON body.
 * @param charge accounts for the bytes as they are read. Only clients' requests have a charge, and a configurable `maxBytes`.
 * @throws RpcError with status 415 (not JSON, or compressed), 413 (too large), 400 (not UTF-8) or 503 (out of memory)
 */
export async function readBody(request: IncomingMessage, maxBytes: number, charge?: Charge): Promise<string> {
  const { 'content-type': type, 'content-encoding': encoding, 'content-length': length } = request.headers;
  if (encoding !== undefined && encoding !== 'identity')
    throw unsupportedMedia(`content encoding ${encoding.slice(0, 40)}`);
  if (type !== undefined && !JSON_TYPE.test(type)) {
    throw unsupportedMedia(`content type ${type.slice(0, 80)}`);
  }
  if (length !== undefined && Number(length) > maxBytes) throw bodyTooLarge(maxBytes, charge !== undefined);
  const body = await collect(request, maxBytes, charge).finally(() => charge?.setEviction(undefined));
  try {
    return body.take((bytes) => decoder.decode(bytes));
  } catch {
    throw parseError('the body is not UTF-8');
  }
}

/**
 * Collects a whole body. Uses events, because an async iterator adds 4% to the cost of a request.
 * @throws RpcError `too_large`, with the rest unread; `memory_exhausted`, with the rest discarded so that the client
 * gets the error
 */
export function collect(body: Readable, maxBytes: number, charge?: Charge): Promise<Spool> {
  // The client may have left while its token was verified, and a destroyed stream emits nothing more.
  if (body.destroyed) return Promise.reject(body.errored ?? new Error('aborted'));
  return new Promise((resolve, reject) => {
    const spool = new Spool();
    let discarded = false;
    let total = 0;
    const discard = () => {
      discarded = true;
      spool.discard();
      charge?.release();
    };
    const overdueAt = performance.now() + CLIENT_GRACE_MS;
    charge?.setEviction({ growing: true, evict: discard, overdueAt: () => overdueAt });
    body.on('data', (chunk: Buffer) => {
      total += chunk.length;
      if (total > maxBytes) {
        discard();
        reject(bodyTooLarge(maxBytes, charge !== undefined));
        body.destroy();
      } else if (discarded) noteLargeMessage(chunk.length);
      else if (charge?.take(chunk.length + CHUNK_BYTES) === false) discard();
      else spool.add(chunk);
    });
    body.on('end', () => (discarded ? reject(memoryExhausted()) : resolve(spool)));
    // Also emitted when the client disconnects mid-body.
    body.on('error', (error) => {
      if (!body.readableEnded) discard();
      reject(error);
    });
  });
}
