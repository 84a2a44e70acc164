/** OIDC's code flow with PKCE, for a public client. */
import type { PageSignIn } from '@quorum-operator/common/contracts/page.ts';
import * as oauth from 'oauth4webapi';

/** A sign-in in progress. */
export interface Flow {
  readonly url: string;
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

const redirectUri = (): string => new URL('.', location.href).href;
const timeout = { signal: () => AbortSignal.timeout(20_000) };

function withParameters(endpoint: string, parameters: Record<string, string | false | undefined>): string {
  const url = new URL(endpoint);
  for (const [name, value] of Object.entries(parameters)) if (value) url.searchParams.set(name, value);
  return url.href;
}

export class IdentityProvider {
  readonly #settings: PageSignIn;
  readonly #client: oauth.Client;
  #server: oauth.AuthorizationServer | undefined;
  #refreshToken: string | undefined;
  #idToken: string | undefined;
  #subject: string | undefined;

  constructor(settings: PageSignIn) {
    this.#settings = settings;
    this.#client = { client_id: settings.clientId };
  }

  /** @param forceLogin makes the provider ask who the user is, even if it has a session */
  async begin({ statePrefix = '', forceLogin = false }): Promise<Flow> {
    const { clientId, scopes = [], audience } = this.#settings;
    const { authorization_endpoint: endpoint } = await this.#discover();
    if (!endpoint?.startsWith('https://'))
      throw new Error('The identity provider has no HTTPS authorization endpoint.');
    const state = statePrefix + oauth.generateRandomState();
    const nonce = oauth.generateRandomNonce();
    const verifier = oauth.generateRandomCodeVerifier();
    const parameters = {
      client_id: clientId,
      redirect_uri: redirectUri(),
      response_type: 'code',
      scope: [...new Set(['openid', ...scopes])].join(' '),
      code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
      prompt: forceLogin && 'login',
      ...{ state, nonce, audience },
    };
    return { url: withParameters(endpoint, parameters), state, nonce, verifier };
  }

  /** Returns the token for the gateway. */
  async finish({ state, nonce, verifier }: Flow, callback: URLSearchParams): Promise<string> {
    const server = await this.#discover();
    const client = this.#client;
    try {
      const code = oauth.validateAuthResponse(server, client, callback, state);
      const response = await oauth
        .authorizationCodeGrantRequest(server, client, oauth.None(), code, redirectUri(), verifier, timeout)
        .catch(() => this.#unreachable(server.token_endpoint!));
      return this.#accept(
        await oauth.processAuthorizationCodeResponse(server, client, response, { expectedNonce: nonce }),
      );
    } catch (error) {
      if (!(error instanceof oauth.AuthorizationResponseError || error instanceof oauth.ResponseBodyError)) throw error;
      throw new Error(`The identity provider refused the sign-in: ${error.error_description ?? error.error}`);
    }
  }

  /** Rejects if the user must sign in again. */
  async refresh(): Promise<string> {
    if (this.#refreshToken === undefined) throw new Error('The identity provider issued no refresh token.');
    const server = await this.#discover();
    const response = await oauth.refreshTokenGrantRequest(
      server,
      this.#client,
      oauth.None(),
      this.#refreshToken,
      timeout,
    );
    return this.#accept(await oauth.processRefreshTokenResponse(server, this.#client, response));
  }

  /** The signed-in user's ID at this client. */
  get subject(): string | undefined {
    return this.#subject;
  }

  /** A refresh token for offline_access would outlive the provider's session. Never rejects. */
  async revoke(): Promise<void> {
    if (this.#refreshToken === undefined || !this.#settings.scopes?.includes('offline_access')) return;
    await oauth
      .revocationRequest(this.#server!, this.#client, oauth.None(), this.#refreshToken, timeout)
      .catch(() => undefined);
  }

  /**
   * Returns the URL that ends the provider's session, if there is one.
   * @returns in `confirms`, whether the provider returns to the page with `state`
   */
  async logout(state: string): Promise<{ url: string; confirms: boolean } | undefined> {
    const { logoutUrl, clientId } = this.#settings;
    if (logoutUrl !== undefined) return { url: logoutUrl, confirms: false };
    const { end_session_endpoint: endpoint } = await this.#discover();
    if (!endpoint?.startsWith('https://')) return undefined;
    const parameters = {
      client_id: clientId,
      id_token_hint: this.#idToken,
      post_logout_redirect_uri: redirectUri(),
      state,
    };
    return { url: withParameters(endpoint, parameters), confirms: true };
  }

  #accept(tokens: oauth.TokenEndpointResponse): string {
    // A waiting request must not continue as another user, whose idempotency keys are separate.
    const subject = oauth.getValidatedIdTokenClaims(tokens)?.sub ?? this.#subject;
    this.#subject ??= subject;
    if (subject !== this.#subject) throw new Error('You signed in as another user. Sign in as before, or sign out.');
    this.#refreshToken = tokens.refresh_token ?? this.#refreshToken;
    this.#idToken = tokens.id_token ?? this.#idToken;
    const isJwt = /^eyJ[^.]*\.[^.]+\.[^.]+$/.test(tokens.access_token);
    return isJwt ? tokens.access_token : (tokens.id_token ?? tokens.access_token);
  }

  async #discover(): Promise<oauth.AuthorizationServer> {
    const issuer = new URL(this.#settings.issuer);
    this.#server ??= await oauth.processDiscoveryResponse(
      issuer,
      await oauth.discoveryRequest(issuer, timeout).catch(() => this.#unreachable(issuer.href)),
    );
    return this.#server;
  }

  #unreachable(url: string): never {
    const { origin } = new URL(url);
    const { issuer, tokenOrigin = issuer } = this.#settings;
    const advice = [issuer, tokenOrigin].some((allowed) => new URL(allowed).origin === origin)
      ? `Check your connection. The provider must allow requests from ${location.origin}.`
      : "Ask an administrator to set the signer's spec.page.tokenOrigin to that address.";
    throw new Error(`The identity provider at ${origin} cannot be reached. ${advice}`);
  }
}
