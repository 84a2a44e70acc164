/** Holds every REST response of the tests against the published OpenAPI document. */
import { readFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { Ajv2020 } from 'ajv/dist/2020.js';

interface Response {
  headers?: Record<string, unknown>;
  content?: Record<string, unknown>;
}

export const OPENAPI_URL: URL = new URL('../../../docs/reference/signer-openapi.json', import.meta.url);

const document: { paths: Record<string, Record<string, { responses: Record<string, Response> }>> } = JSON.parse(
  readFileSync(OPENAPI_URL, 'utf8'),
);
const ajv = new Ajv2020({ strict: false, validateFormats: false, validateSchema: false }).addSchema(
  document,
  'openapi',
);
const templates = Object.keys(document.paths).map((path) => ({
  path,
  pattern: new RegExp(`^${path.replace(/\{\w+\}/g, '[^/?]+')}(\\?|$)`),
}));

/** @throws Error if the document has the route, but not this response */
export function assertDocumented(
  method: string,
  target: string,
  { status, headers, body }: { status: number; headers: IncomingHttpHeaders; body: unknown },
): void {
  const verb = method.toLowerCase();
  const path = templates.find((each) => each.pattern.test(target) && document.paths[each.path]![verb])?.path;
  if (path === undefined) return;
  const fail = (problem: string): never => {
    throw new Error(`${method} ${path}, status ${status}: ${problem}: ${JSON.stringify(body)}`);
  };
  const key = status < 400 ? String(status) : 'default';
  const response = document.paths[path]![verb]!.responses[key] ?? fail('undocumented status');
  if (headers.location && !response.headers?.Location) fail('undocumented Location');
  if (body === undefined) return;
  const type = headers['content-type']!;
  if (!response.content?.[type]) fail(`undocumented ${type}`);
  const pointer = [path, verb, 'responses', key, 'content', type].map((part) =>
    encodeURIComponent(part.replaceAll('/', '~1')),
  );
  const validate = ajv.getSchema(`openapi#/paths/${pointer.join('/')}/schema`)!;
  if (!validate(body)) fail(JSON.stringify(validate.errors));
}
