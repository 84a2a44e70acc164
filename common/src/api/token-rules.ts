/**
 * Rules that map an issuer's tokens to a user with scopes and roles. The CRDs and the gateway's configuration share
 * these fields. None has a schema default, which would change the issuers that an administrator quorum has confirmed.
 */
import { z } from 'zod';
import { listAtomic, listSet, rules, text } from './common.ts';

const claimName = text(256);
const claimNames = listSet(z.array(claimName).max(8)).optional();
const names = listSet(z.array(text(512)).min(1).max(64)).optional();

const claims = z
  .strictObject({
    audience: z
      .enum(['aud', 'client_id', 'azp', 'appid', 'cid'])
      .optional()
      .describe(
        'Claim that must contain `audience`. Defaults to `aud`. Use `client_id` for Amazon Cognito, whose access tokens have no `aud`.',
      ),
    subject: claimName
      .optional()
      .describe(
        'Claim that identifies the user. Defaults to `sub`. It must be unique, and users must not be able to edit it. Users enrol again after a change.',
      ),
    scopes: claimNames.describe(
      'Claims that contain scopes. Defaults to `scope` and `scp`. With an empty list, only `grants` give scopes.',
    ),
    roles: claimNames.describe(
      'Claims that contain roles, for `grants` and for signing policies. Defaults to `roles`. List a group claim here to use groups in policies.',
    ),
    groups: claimNames.describe('Claims that contain groups, for `grants`. Defaults to `groups`.'),
  })
  .describe(
    'Names of the claims to read. Write a name as it is (`cognito:groups`, `https://example.com/roles`), and join nested names with dots (`realm_access.roles`, `kubernetes.io.namespace`).',
  );

/** Scopes are validated, so that a typo is refused instead of silently granting nothing. */
const MODULE = '(\\*|[a-zA-Z][a-zA-Z0-9]*)';
const METHOD = '(\\*|[a-zA-Z][a-zA-Z0-9_]*)';
const grantedScope = text(128).regex(
  new RegExp(
    `^(rpc://(${MODULE}([_.]${METHOD}?)?|[_.]${METHOD})|signer:admin|signer:payments:read|ledger:admin|ledger:read|audit:read|reports:sign)$`,
  ),
);

const grant = rules(
  z.strictObject({
    subjects: names.describe('Users that get the scopes: exact values of the subject claim.'),
    groups: names.describe('Groups whose members get the scopes.'),
    roles: names.describe('Roles that get the scopes, as the token spells them (without `rolePrefix`).'),
    scopes: listSet(z.array(grantedScope).min(1).max(64)).describe(
      'Scopes to grant, for example `rpc://eth_*`, `rpc://eth_call`, `signer:admin` or `audit:read`.',
    ),
  }),
  {
    rule: 'has(self.subjects) || has(self.groups) || has(self.roles)',
    message: 'must select who gets the scopes: set subjects, groups or roles',
    check: ({ subjects, groups, roles }) => [subjects, groups, roles].some((list) => list !== undefined),
  },
);

export const tokenRuleFields = {
  additionalAudiences: listSet(z.array(text(256)).min(1).max(16))
    .optional()
    .describe('Other values accepted besides `audience`, for issuers that put the client ID there.'),
  claims: claims.optional(),
  scopePrefix: text(256)
    .regex(/^[^\s]+$/)
    .optional()
    .describe(
      "Prefix of this gateway's scopes in a token. Scopes without it are ignored. With `quorum/`, both `quorum/eth_*` and `quorum/rpc://eth_*` mean `rpc://eth_*`.",
    ),
  rolePrefix: text(64)
    .optional()
    .describe(
      "Prepended to this issuer's roles before signing policies are checked, so that two issuers can use the same role name.",
    ),
  grants: listAtomic(z.array(grant).max(64))
    .optional()
    .describe(
      "Scopes added to a token of this issuer that matches any of a grant's subjects, groups or roles. A token with no scope and no grant can call nothing.",
    ),
};

export type TokenRules = z.output<z.ZodObject<typeof tokenRuleFields>>;

export function tokenRulesOf(issuer: TokenRules): TokenRules {
  return Object.fromEntries(
    Object.entries(issuer).filter(([field, value]) => Object.hasOwn(tokenRuleFields, field) && value !== undefined),
  );
}
