/** REST routing under /v1, with scope checks and body parsing. Errors are problem details (RFC 9457). */
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { Caller } from '../../base/caller.ts';
import { accessDenied, invalidParams, parseError, type RpcError, wrongHttp } from '../../base/errors.ts';
import { checkJson } from '../../base/json-text.ts';
import type { RestMethod, RestRoute } from '../../base/rest-route.ts';
import { describeIssue, shortened } from '../../base/schema-issues.ts';

const MAX_FAULTS = 100;

interface Match {
  route: RestRoute;
  params: Record<string, string>;
}

export class RestRouter {
  readonly routes: readonly RestRoute[];
  readonly #patterns: readonly (readonly string[])[];

  constructor(routes: readonly RestRoute[]) {
    this.routes = routes;
    this.#patterns = routes.map(({ path }) => path.split('/'));
  }

  /** @throws RpcError 404, or 405 if the path exists for other methods */
  match(method: string, path: string): Match {
    const others: RestMethod[] = [];
    const parts = path.split('/');
    for (const [at, candidate] of this.routes.entries()) {
      const params = paramsOf(this.#patterns[at]!, parts);
      if (params === undefined) continue;
      if (candidate.method === method) return { route: candidate, params };
      others.push(candidate.method);
    }
    throw others.length > 0 ? wrongHttp(405, others.join(', ')) : wrongHttp(404);
  }
}

function paramsOf(patternParts: readonly string[], pathParts: readonly string[]): Record<string, string> | undefined {
  if (patternParts.length !== pathParts.length) return undefined;
  const params: Record<string, string> = {};
  for (const [index, part] of patternParts.entries()) {
    const value = pathParts[index]!;
    if (!part.startsWith('{')) {
      if (part !== value) return undefined;
      continue;
    }
    if (!/^[A-Za-z0-9._~:-]{1,200}$/.test(value)) return undefined;
    params[part.slice(1, -1)] = value;
  }
  return params;
}

/** Returns the audit rule that grants the route's scope. Throws a 403 RpcError that names a missing scope. */
export function checkScope(
  { scope, readerScope }: RestRoute,
  { identity }: Pick<Caller, 'identity'>,
  path: string,
): string[] {
  if (readerScope !== undefined && identity.scopes.has(readerScope)) return [`scope ${readerScope}`];
  if (!scope.startsWith('rpc://')) {
    if (identity.scopes.has(scope)) return [`scope ${scope}`];
    throw accessDenied(path, readerScope ?? scope, identity);
  }
  const granting = identity.scopes.granting(scope.slice('rpc://'.length));
  if (granting === undefined) throw accessDenied(path, scope, identity);
  return [`scope ${granting}`];
}

/** @throws RpcError that names each invalid field, but not its value, which may be a secret */
export function parseRestBody({ body }: RestRoute, text: string): unknown {
  if (body === undefined) {
    if (text.trim() === '') return undefined;
    throw invalidParams('this request does not accept a body', { action: 'Send the request without a body.' });
  }
  const omitted = text.trim() === '' ? body.safeParse(undefined) : undefined;
  if (omitted?.success) return omitted.data;
  checkJson(text);
  const value = parseJson(text);
  if (value === undefined) throw parseError('the body is not JSON');
  const parsed = body.safeParse(value, { reportInput: false });
  if (parsed.success) return parsed.data;
  const faults = parsed.error.issues.slice(0, MAX_FAULTS).map((issue) => ({
    field: shortened(issue.path.join('.'), 100) || '(body)',
    message: describeIssue(issue),
  }));
  const all = faults.map(({ field, message }) => `${field}: ${message}`).join('; ');
  throw invalidParams(all.slice(0, 1000), { faults, action: 'Correct the listed fields and send the request again.' });
}

/** REST status of the errors that JSON-RPC returns with HTTP 200. */
const statusOfReason: Record<string, number> = {
  invalid_params: 400,
  idempotency_conflict: 409,
  rejected: 422,
  outcome_unknown: 500,
  method_not_exposed: 404,
};

/** Replaces advice that is about JSON-RPC. */
const actionOfReason: Record<string, string> = {
  parse_error: 'Send the body as one JSON object in UTF-8. GET /v1/openapi.json describes its fields.',
  invalid_request: 'Correct the request as the title says. GET /v1/openapi.json describes the route.',
};

/** `reason`, `action` and `retryable` match JSON-RPC's `error.data`. */
export function problem(error: RpcError): { status: number; body: object } {
  const status = error.httpStatus === 200 ? (statusOfReason[error.data.reason] ?? 422) : error.httpStatus;
  const type = `urn:quorum-operator:problem:${error.data.reason}`;
  const action = actionOfReason[error.data.reason] ?? error.data.action;
  return { status, body: { type, title: error.message, status, code: error.code, ...error.data, action } };
}
