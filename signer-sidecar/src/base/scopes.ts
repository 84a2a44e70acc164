/**
 * Scopes in the grammar of GoQuorum's security plugin: `rpc://<module>_<method>`, where `.` may stand for the first `_`, and a
 * module or method that is `*` or left out means any. Administrative scopes such as `signer:admin` are matched by name.
 */

/** Message signing and tracing. Only a scope that names the method in full grants it. */
const exactOnly = new Set([
  'eth_sign',
  'personal_sign',
  'eth_signTypedData',
  'eth_signTypedData_v4',
  'debug_traceTransaction',
]);

const pattern = /^rpc:\/\/(\*|[a-zA-Z][a-zA-Z0-9]*)?(?:[_.](\*|[a-zA-Z][a-zA-Z0-9_]*)?)?$/;

/** GoQuorum reads a bare `rpc://` as every method. Here it grants nothing: it is what a template with an empty value produces. */
function parse(scope: string): { module: string; method: string } | undefined {
  const [, module, method] = pattern.exec(scope) ?? [];
  return module === undefined && method === undefined ? undefined : { module: module ?? '*', method: method ?? '*' };
}

export class Scopes {
  readonly granted: readonly string[];
  readonly #exact = new Set<string>();
  readonly #modules = new Set<string>();
  readonly #methods = new Set<string>();
  readonly #others = new Set<string>();
  #all = false;

  constructor(granted: Iterable<string>) {
    this.granted = [...granted];
    for (const scope of this.granted) this.#add(scope);
  }

  #add(scope: string): void {
    const parsed = parse(scope);
    if (parsed === undefined) {
      this.#others.add(scope);
      return;
    }
    const { module, method } = parsed;
    if (module === '*' && method === '*') this.#all = true;
    else if (method === '*') this.#modules.add(module);
    else if (module === '*') this.#methods.add(method);
    else this.#exact.add(`${module}_${method}`);
  }

  /** The `rpc://` scopes in their long form. */
  rpc(): string[] {
    return this.granted.flatMap((scope) => parse(scope) ?? []).map(({ module, method }) => `rpc://${module}_${method}`);
  }

  allows(method: string): boolean {
    return this.granting(method) !== undefined;
  }

  /** Whether a non-`rpc://` scope, such as `signer:admin`, was granted by its exact name. */
  has(scope: string): boolean {
    return this.#others.has(scope);
  }

  /** Returns the narrowest scope that grants a method. */
  granting(method: string): string | undefined {
    if (this.#exact.has(method)) return `rpc://${method}`;
    if (exactOnly.has(method)) return undefined;
    const cut = method.indexOf('_');
    if (cut < 1) return undefined;
    const [module, name] = [method.slice(0, cut), method.slice(cut + 1)];
    if (this.#modules.has(module)) return `rpc://${module}_*`;
    if (this.#methods.has(name)) return `rpc://*_${name}`;
    return this.#all ? 'rpc://*_*' : undefined;
  }
}

/** The scopes in the value of a claim: a space-separated string (RFC 8693) or an array. */
export function scopesIn(claim: unknown): string[] {
  if (typeof claim === 'string') return claim.split(' ');
  return Array.isArray(claim) ? claim.filter((item) => typeof item === 'string') : [];
}

export function scopesOf(claims: Record<string, unknown>): Scopes {
  return new Scopes([claims.scope, claims.scp].flatMap(scopesIn));
}

export function scopeFor(method: string): string {
  return `rpc://${method}`;
}

/** Scope for administration. Routes that need the organization key also require an administrator's session. */
export const ADMIN_SCOPE = 'signer:admin';

/** Scope that reads all users' payments. Not `payments:read`, which existing tokens may have for another API. */
export const PAYMENTS_SCOPE = 'signer:payments:read';

/** This scope permits nothing else. */
export const AUDIT_SCOPE = 'audit:read';
