import type { TokenRules } from '@quorum-operator/common/api/token-rules.ts';
import { badToken } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { Scopes, scopesIn, scopesOf } from '../../base/scopes.ts';

type Claims = Readonly<Record<string, unknown>>;
type Rules = TokenRules & { audience: string };

/**
 * Returns the claim at `path`. A dot is either part of a name (`kubernetes.io`) or descends into an object
 * (`realm_access.roles`). The longest name that leads to a value wins.
 */
export function claimAt(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null || Array.isArray(claims)) return undefined;
  if (Object.hasOwn(claims, path)) return (claims as Claims)[path];
  for (let dot = path.lastIndexOf('.'); dot > 0; dot = path.lastIndexOf('.', dot - 1)) {
    const name = path.slice(0, dot);
    const value = Object.hasOwn(claims, name) ? claimAt((claims as Claims)[name], path.slice(dot + 1)) : undefined;
    if (value !== undefined) return value;
  }
  return undefined;
}

/** Issuers write a list of one entry as a string. */
function strings(value: unknown): string[] {
  return [value].flat().filter((item) => typeof item === 'string');
}

export function isForAudience(claims: Claims, rules: Rules): boolean {
  return strings(claims[rules.claims?.audience ?? 'aud']).some(
    (value) => value === rules.audience || rules.additionalAudiences?.includes(value),
  );
}

export function subjectOf(claims: Claims, rules: TokenRules): string | undefined {
  const subject = claimAt(claims, rules.claims?.subject ?? 'sub');
  return typeof subject === 'string' && subject !== '' ? subject : undefined;
}

/** @throws RpcError 401 when the token is for another audience or identifies no user */
export function userOf(claims: Claims, rules: Rules): Pick<Identity, 'subject' | 'scopes' | 'roles' | 'groupsOmitted'> {
  checkAudience(claims, rules);
  const subject = checkedSubject(claims, rules);
  const names = rules.claims ?? {};
  const valuesOf = (paths: readonly string[]) => paths.flatMap((path) => strings(claimAt(claims, path)));
  // The default claim counts only as an array. A string gives roles only in a claim that the issuer's rules name.
  const roles = valuesOf(names.roles ?? (Array.isArray(claims.roles) ? ['roles'] : []));
  const groups = valuesOf(names.groups ?? ['groups']);
  const own = names.scopes?.flatMap((path) => scopesIn(claimAt(claims, path))) ?? scopesOf(claims).granted;
  const granted = grantedTo({ subject, groups: new Set(groups), roles: new Set(roles) }, rules);
  return {
    subject,
    scopes: new Scopes(new Set([...withoutPrefix(own, rules.scopePrefix), ...granted])),
    roles: roles.map((role) => `${rules.rolePrefix ?? ''}${role}`),
    ...(usesGroups(rules) && hasGroupOverage(claims) ? { groupsOmitted: true } : {}),
  };
}

function checkAudience(claims: Claims, rules: Rules): void {
  if (isForAudience(claims, rules)) return;
  const name = rules.claims?.audience ?? 'aud';
  if (claims[name] !== undefined)
    throw badToken('it is for another audience', "Request a token for this organization's audience.");
  throw badToken(
    `its claim "${name}" is missing`,
    "Send an access token that has this claim. If the issuer's tokens never have it, set claims.audience of the issuer.",
  );
}

function checkedSubject(claims: Claims, rules: TokenRules): string {
  const name = rules.claims?.subject ?? 'sub';
  const subject = subjectOf(claims, rules);
  if (subject === undefined) {
    const problem = claimAt(claims, name) === undefined ? 'missing' : 'empty or not a string';
    throw badToken(`its claim "${name}" is ${problem}`, 'Use a token that identifies its user.');
  }
  // Users can often enter any email address. Some issuers write the flag as a string.
  if (name === 'email' && String(claims.email_verified ?? true) !== 'true') {
    throw badToken('its email address is not verified', 'Verify the address at the issuer and get a new token.');
  }
  return subject;
}

/** Amazon Cognito allows no slash in the name of a scope, so `rpc://` is optional after the prefix. */
function withoutPrefix(scopes: readonly string[], prefix: string | undefined): readonly string[] {
  if (prefix === undefined) return scopes;
  return scopes
    .filter((scope) => scope.startsWith(prefix))
    .map((scope) => scope.slice(prefix.length))
    .map((scope) => (scope.includes(':') ? scope : `rpc://${scope}`));
}

function grantedTo(
  user: { subject: string; groups: ReadonlySet<string>; roles: ReadonlySet<string> },
  { grants = [] }: TokenRules,
): string[] {
  return grants
    .filter(
      ({ subjects, groups, roles }) =>
        subjects?.includes(user.subject) ||
        groups?.some((group) => user.groups.has(group)) ||
        roles?.some((role) => user.roles.has(role)),
    )
    .flatMap(({ scopes }) => scopes);
}

function usesGroups({ grants = [], claims }: TokenRules): boolean {
  return grants.some(({ groups }) => groups !== undefined) || claims?.roles?.includes('groups') === true;
}

/** Microsoft Entra ID replaces more than 200 groups by a link to Microsoft Graph, which a gateway never follows. */
function hasGroupOverage(claims: Claims): boolean {
  return claimAt(claims, '_claim_names.groups') !== undefined || String(claims.hasgroups) === 'true';
}
