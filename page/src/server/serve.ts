/** Serves the payments page, for the gateway and for `kubectl quorum proxy`. */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { extname } from 'node:path';
import { gzipSync } from 'node:zlib';
import { PAGE_PATH } from '@quorum-operator/common/contracts/gateway-paths.ts';
import type { PageSettings } from '@quorum-operator/common/contracts/page.ts';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

type Files = ReadonlyMap<string, { readonly plain: Buffer; readonly gzip: Buffer }>;
let files: Promise<Files> | undefined;

async function loadFiles(): Promise<Files> {
  const { buildPage } = await import('./build.mjs');
  const texts = Object.entries((await buildPage()).files);
  return new Map(texts.map(([name, text]) => [name, { plain: Buffer.from(text), gzip: gzipSync(text) }]));
}

const withoutQuery = (path: string): string => path.split('?')[0]!;

/** @param path may have a query */
export function isPagePath(path: string): boolean {
  return `${withoutQuery(path)}/`.startsWith(PAGE_PATH);
}

/**
 * Writes the whole response. The page uses only relative URLs, and finds the REST API at `../v1`, so it also works below
 * a prefix. The proxy passes the path after its secret, and no `signIn`:
 *
 *     if (isPagePath(path)) return servePage(request, response, path, { readOnly });
 *
 * @param path a path that `isPagePath` accepts
 */
export async function servePage(
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  settings: PageSettings,
): Promise<void> {
  const send = (status: number, body: Buffer | string, headers: OutgoingHttpHeaders = {}): void => {
    const content = { 'content-type': 'text/plain; charset=utf-8', 'content-length': Buffer.byteLength(body) };
    response.writeHead(status, { ...securityHeaders(settings), ...content, ...headers }).end(body);
  };
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    return send(405, 'Open the page with GET.\n', { allow: 'GET, HEAD', connection: 'close' });
  }
  if (!path.startsWith(PAGE_PATH)) return send(308, '', { location: `.${PAGE_PATH}` });
  const name = withoutQuery(path).slice(PAGE_PATH.length) || 'index.html';
  if (name === 'settings.json') return send(200, JSON.stringify(settings), { 'content-type': 'application/json' });
  files ??= loadFiles();
  const file = (await files).get(name);
  if (file === undefined) return send(404, `No such file. The page is at ${PAGE_PATH}.\n`);
  const type = { 'content-type': CONTENT_TYPES[extname(name)] };
  if (!/\bgzip\b(?!;\s*q=0(?!\.0*[1-9]))/.test(request.headers['accept-encoding'] ?? ''))
    return send(200, file.plain, type);
  send(200, file.gzip, { ...type, 'content-encoding': 'gzip' });
}

function securityHeaders({ signIn }: PageSettings): OutgoingHttpHeaders {
  const providers = [signIn?.issuer, signIn?.tokenOrigin].flatMap((url) => (url ? new URL(url).origin : []));
  return {
    'content-security-policy': [
      "default-src 'none'",
      "script-src 'self'",
      "style-src 'self'",
      "img-src 'self'",
      "base-uri 'none'",
      "form-action 'none'",
      "frame-ancestors 'none'",
      "require-trusted-types-for 'script'",
      "trusted-types 'none'",
      ['connect-src', "'self'", ...providers].join(' '),
    ].join('; '),
    'x-frame-options': 'DENY',
    'x-content-type-options': 'nosniff',
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
    // The URL can hold the proxy's secret or a sign-in code. With no-referrer, some browsers send `Origin: null`.
    'referrer-policy': 'strict-origin',
    'cache-control': 'no-store',
  };
}
