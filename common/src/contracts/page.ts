import { z } from 'zod';

const httpsUrl = z.url({ protocol: /^https$/ });

/** How the payments page signs a user in: as a public OIDC client, with the code flow and PKCE. Anyone can read it. */
export const pageSignIn = z.strictObject({
  issuer: httpsUrl,
  clientId: z.string().min(1),
  /** Scopes to request besides `openid`, such as `api://<id>/pay` for Entra ID or `groups` for Dex. */
  scopes: z.array(z.string().min(1)).readonly().optional(),
  /** The `audience` parameter of the authorization request, without which Auth0 issues no JWT access token. */
  audience: z.string().min(1).optional(),
  /** Origin of the token endpoint, if it is not the issuer's, as with Cognito. The page may connect to no other. */
  tokenOrigin: httpsUrl.optional(),
  /** Replaces RP-initiated logout, for a provider with its own parameters, such as Cognito. */
  logoutUrl: httpsUrl.optional(),
});
export type PageSignIn = z.output<typeof pageSignIn>;

/** The page's `settings.json`. */
export interface PageSettings {
  /** Absent behind `kubectl quorum proxy`, which adds the token and the session. The page then asks for neither. */
  readonly signIn?: PageSignIn | undefined;
  /** Hides every action, for a proxy that cannot sign. */
  readonly readOnly?: boolean | undefined;
}
