/** Guards the proxy, which can sign: any process or web page on the host can reach a loopback port. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { ProxyError } from './json-rpc.ts';

export interface Access {
  readonly port: number;
  readonly secret: string;
  /** Origins accepted in addition to the proxy's own. */
  readonly origins: readonly string[];
}

interface Request {
  readonly url?: string | undefined;
  readonly headers: { readonly host?: string | undefined; readonly origin?: string | undefined };
}

const forbidden = (message: string) => new ProxyError(`access denied: ${message}`, { code: -32001, status: 403 });
const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

/**
 * Checks the Host, Origin and URL secret. A foreign Host indicates DNS rebinding. Most programs send no Origin;
 * Python's websocket-client sends the URL's own.
 * @returns the path and query after the secret
 * @throws ProxyError 403
 */
export function admit({ url = '', headers }: Request, { port, secret, origins }: Access): string {
  const hosts = ['127.0.0.1', 'localhost'].flatMap((name) => (port === 80 ? [name, `${name}:80`] : `${name}:${port}`));
  if (!hosts.includes(headers.host?.toLowerCase() ?? '')) {
    throw forbidden(`the Host header is not ${hosts[0]}. Use the URL that kubectl quorum proxy printed.`);
  }
  const origin = headers.origin?.toLowerCase();
  if (origin !== undefined && !origins.includes(origin) && !hosts.some((host) => origin === `http://${host}`)) {
    throw forbidden('this Origin is not allowed. To allow it, start kubectl quorum proxy with --allow-origin.');
  }
  const [, providedSecret = '', rest = ''] = /^\/([^/?]*)(.*)$/.exec(url) ?? [];
  if (timingSafeEqual(digest(providedSecret), digest(secret))) return rest;
  throw forbidden(
    "the URL's secret is missing or wrong. Use the whole URL that kubectl quorum proxy printed. It changes at each start unless you pass --secret-file.",
  );
}

/** Normalizes `--allow-origin` to what browsers send. Throws for a wildcard, `null` or a path. */
export function originOf(text: string): string {
  const [, origin] = /^([a-z][a-z0-9+.-]*:\/\/[^/*?#@\s]+)\/?$/.exec(text.toLowerCase()) ?? [];
  if (origin === undefined)
    throw new Error(`--allow-origin ${text}: expected one origin, such as http://localhost:3000`);
  return origin;
}
