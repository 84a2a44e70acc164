import { z } from 'zod';
import { listMap, rules, text } from './common.ts';
import { issuerKeyFields, issuerKeyRules } from './issuer-keys.ts';
import { tokenRuleFields } from './token-rules.ts';

export const issuer = rules(
  z.strictObject({
    issuer: text(512)
      .regex(/^[^\s]+$/)
      .describe('The `iss` claim of the tokens, usually an https URL.'),
    audience: text(256)
      .optional()
      .describe(
        'Value that the `aud` claim of a token (or the claim in `claims.audience`) must contain. Defaults to quorum-operator:<consortium>:<organization>.',
      ),
    ...issuerKeyFields,
    ...tokenRuleFields,
  }),
  ...issuerKeyRules,
  {
    rule: "has(self.audience) || !has(self.claims) || !has(self.claims.audience) || self.claims.audience == 'aud'",
    message: 'claims.audience names a client ID claim: set audience to the ID of the client whose tokens are accepted',
    check: (self) => self.audience !== undefined || (self.claims?.audience ?? 'aud') === 'aud',
  },
);

export const issuers = listMap(z.array(issuer).max(16), 'issuer')
  .default([])
  .describe("Identity providers whose tokens are accepted: their public keys, and what their users' tokens grant.");
