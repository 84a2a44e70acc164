import type { IncomingMessage } from 'node:http';
import { ProxyError } from './json-rpc.ts';

/** Size limit of a request or WebSocket message. The gateway has its own limit, 5 MiB by default. */
export const MAX_REQUEST_BYTES = 16 * 1024 * 1024;

/** @throws ProxyError as soon as the body is known to be too large; the rest is discarded */
export function readBody(message: IncomingMessage, maxBytes: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let total = 0;
    const refuse = (): void => {
      chunks.length = 0;
      message.off('data', collect).resume();
      const text = `body too large: the proxy's limit is ${maxBytes} bytes. Use smaller batches.`;
      reject(new ProxyError(text, { code: -32600, status: 413 }));
    };
    const collect = (chunk: Buffer): void => {
      total += chunk.length;
      if (total > maxBytes) refuse();
      else chunks.push(chunk);
    };
    message.on('data', collect).on('error', reject);
    message.on('end', () => resolve(Buffer.concat(chunks)));
    if (Number(message.headers['content-length']) > maxBytes) refuse();
  });
}
