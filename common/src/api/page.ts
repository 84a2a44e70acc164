import { z } from 'zod';
import { listSet, rules, text } from './common.ts';

const HOST = '([A-Za-z0-9-]+\\.)*[A-Za-z][A-Za-z0-9-]*';
const PORT = '([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])';
/** The origin becomes part of a Content-Security-Policy, which supports only host names and has no escapes. */
const ORIGIN = `https://${HOST}(:${PORT})?`;

const matching = (pattern: string, message: string): z.ZodString =>
  rules(text(512), { rule: `self.matches(r'${pattern}')`, message, check: (self) => new RegExp(pattern).test(self) });

export const page = z
  .strictObject({
    issuer: matching(
      `^${ORIGIN}(/[^?# ]*)?$`,
      'must be an https URL with a host name and no query, such as https://login.example/realms/alpha',
    ).describe("The entry of spec.issuers at which users sign in. The users' browsers must reach it."),
    clientId: text(256)
      .regex(/^[ -~]+$/)
      .describe("ID of a public OIDC client with PKCE, whose redirect URI is the gateway's URL followed by /page/."),
    scopes: listSet(z.array(text(256).regex(/^[!-~]+$/)).max(32))
      .optional()
      .describe('Scopes to request besides openid, one per entry.'),
    audience: text(256)
      .optional()
      .describe('The audience parameter of the authorization request. Auth0 needs it to issue a JWT.'),
    tokenOrigin: matching(
      `^${ORIGIN}$`,
      'must be an https origin with a host name and no path, such as https://auth.example',
    )
      .optional()
      .describe("Origin of the provider's token endpoint, if it is not the issuer's, as with Cognito."),
    logoutUrl: matching(
      `^${ORIGIN}/[^# ]*$`,
      'must be an https URL with a host name and a path, such as https://auth.example/logout',
    )
      .optional()
      .describe(
        "URL that ends the provider's session, with all parameters, as Cognito needs. Defaults to the provider's RP-initiated logout.",
      ),
  })
  .optional()
  .describe(
    'Serves the payments page at /page/ of the signing gateways. Off if omitted. A change restarts the gateways. Anyone who reaches a gateway can read these settings.',
  );
