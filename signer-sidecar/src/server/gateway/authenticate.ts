/** Authenticates a request by JWT, else by ticket, else by client certificate. Failures are counted per address. */
import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { isWebSocketHandshake } from '@quorum-operator/common/base/http-upgrade.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { offeredProtocol } from '../../base/caller.ts';
import { type CertificateRole, identifyCertificate, type TrustedCas } from '../../base/certificates.ts';
import { addressKey } from '../../base/client-address.ts';
import { badTicket, missingToken, RpcError, rateLimited } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { RateLimiter } from '../../base/limits.ts';
import { PASSED_METHODS, PRIVATE_METHODS, TENANT_METHODS } from '../../base/methods.ts';
import type { RestRoute } from '../../base/rest-route.ts';
import { Scopes } from '../../base/scopes.ts';
import type { Tenants } from '../../features/tenants/tenants.ts';
import type { Tickets } from '../../features/tickets/tickets.ts';
import { Bans } from './bans.ts';
import type { FollowedIssuers } from './followed-issuers.ts';
import { query } from './target.ts';
import { bearer } from './tokens.ts';

const observing = [
  'rpc://eth_blockNumber',
  'rpc://eth_chainId',
  'rpc://eth_getBlockByNumber',
  'rpc://eth_syncing',
  'rpc://istanbul_*',
  'rpc://net_*',
  'rpc://txpool_status',
  'rpc://web3_*',
];

/** Scopes of each certificate role at the users' listener. No certificate may sign: signing is only for users. */
const scopesByRole: Record<CertificateRole, Scopes> = {
  operator: new Scopes(observing),
  monitoring: new Scopes(observing),
  // The organization's other gateways forward their users' calls and Tessera requests.
  node: new Scopes([...PASSED_METHODS, ...PRIVATE_METHODS].map((method) => `rpc://${method}`)),
  signer: new Scopes([]),
  tessera: new Scopes([]),
  postgres: new Scopes([]),
  backup: new Scopes([]),
};

const tenantScopes = new Scopes(TENANT_METHODS.map((method) => `rpc://${method}`));

type Verifier = Pick<FollowedIssuers, 'cached' | 'claim' | 'verify'>;

type Allowance = [limiter: RateLimiter, key: string];

interface PresentedCredentials {
  token: string | undefined;
  ticket: string | undefined;
  /** Whether the connection's certificate is used if there is no token or ticket. */
  byCertificate: boolean;
  issuersFor: RestRoute['issuersFor'];
}

export class Authenticator {
  readonly bans = new Bans();
  readonly #tokens: Verifier;
  readonly #tickets: Tickets | undefined;
  readonly #own: { consortium: string; organization: string };
  readonly #trusted: () => TrustedCas;
  readonly #tenants: Tenants | undefined;
  /**
   * Per-address limits for requests with unverified credentials. A valid credential is refunded. Many clients may share
   * an address, so plausible credentials have a second allowance that a plain flood does not use up.
   */
  readonly #unverified = new RateLimiter({ perSecond: 20, burst: 60 });
  readonly #plausible = new RateLimiter({ perSecond: 20, burst: 60 });
  /** Per-user allowance for users verified before, whose names a flood would have to know. Small, as they add up. */
  readonly #returning = new RateLimiter({ perSecond: 0.2, burst: 5 });
  readonly #certificates = new WeakMap<object, Identity>();

  /** @param tickets absent if this gateway has no database for tickets */
  constructor(
    tokens: Verifier,
    tickets: Tickets | undefined,
    node: GatewayConfig['node'],
    trusted: () => TrustedCas,
    tenants?: Tenants,
  ) {
    this.#tenants = tenants;
    this.#tokens = tokens;
    this.#tickets = tickets;
    this.#own = { consortium: node.consortium, organization: node.organization };
    this.#trusted = trusted;
  }

  /**
   * @param byCertificate whether the connection's client certificate may authenticate this request
   * @throws RpcError 401 or 429
   */
  async identify(
    request: IncomingMessage,
    address: string,
    byCertificate: boolean,
    issuersFor?: RestRoute['issuersFor'],
  ): Promise<Identity> {
    // Browsers cannot set WebSocket headers, so they offer the subprotocol `bearer.<JWT>` next to `quorum-rpc`.
    const token = bearer(request.headers.authorization) ?? offeredProtocol(request, 'bearer.');
    const ticket = token === undefined ? ticketOf(request) : undefined;
    const presented: PresentedCredentials = { token, ticket, byCertificate, issuersFor };
    const known = this.#known(request, presented);
    if (known !== undefined) {
      this.bans.authenticated(address);
      return { ...known, clientAddress: address };
    }
    const [limiter, key] = this.#takeAllowance(request, presented, address);
    const identity = await this.#verified(request, presented);
    limiter.refund(key);
    this.bans.authenticated(address);
    return { ...identity, clientAddress: address };
  }

  #known(request: IncomingMessage, { token, ticket, byCertificate }: PresentedCredentials): Identity | undefined {
    if (token !== undefined) return this.#tokens.cached(token);
    return ticket === undefined && byCertificate ? this.#knownCertificate(request) : undefined;
  }

  async #verified(
    request: IncomingMessage,
    { token, ticket, byCertificate, issuersFor }: PresentedCredentials,
  ): Promise<Identity> {
    if (token !== undefined) return this.#tokens.verify(token, issuersFor);
    if (ticket === undefined && !byCertificate) throw missingToken();
    if (ticket === undefined) return this.#certificate(request);
    if (this.#tickets !== undefined) return this.#tickets.identify(ticket);
    throw badTicket(
      'this gateway does not accept tickets',
      'Connect to a gateway of the signer that issued the ticket.',
    );
  }

  /** @throws RpcError 429 */
  #takeAllowance(request: IncomingMessage, presented: PresentedCredentials, address: string): Allowance {
    let wait = 0;
    for (const allowance of this.#allowances(request, presented, addressKey(address))) {
      const [limiter, key] = allowance;
      wait = limiter.take(key);
      if (wait === 0) return allowance;
    }
    this.bans.refused(address);
    throw rateLimited(wait, 'address');
  }

  /** Yields the allowances to try, in order. Lazy, because the later ones require decoding the token. */
  *#allowances(
    request: IncomingMessage,
    { token, ticket }: PresentedCredentials,
    address: string,
  ): Generator<Allowance> {
    yield [this.#unverified, address];
    const claim = token === undefined ? undefined : this.#tokens.claim(token);
    const mayBeGood =
      token === undefined ? ticket !== undefined || hasVerifiedCertificate(request) : claim !== undefined;
    if (mayBeGood) yield [this.#plausible, address];
    if (claim?.isKnown) yield [this.#returning, claim.user];
  }

  #knownCertificate(request: IncomingMessage): Identity | undefined {
    const known = this.#certificates.get(request.socket);
    return known !== undefined && known.expiresAt > Date.now() ? known : undefined;
  }

  #certificate(request: IncomingMessage): Identity {
    const raw = (request.socket as TLSSocket).getPeerCertificate?.()?.raw;
    if (raw === undefined) throw missingToken();
    const identify = () => identifyCertificate(raw, { ...this.#trusted(), tenantCas: this.#tenants?.cas }, this.#own);
    const found = identify();
    if (found instanceof RpcError) throw found;
    const identity: Identity = {
      kind: 'certificate',
      issuer: `certificate:${found.consortium}/${found.organization}`,
      subject: `${found.role}/${found.name}`,
      scopes: scopesByRole[found.role],
      expiresAt: found.expiresAt,
      ...(found.role === 'node' ? { isNode: true } : {}),
      // All of a tenant's gateways count as one user, whatever names its CA gives them.
      ...(found.isTenant && { subject: 'tenant', tenant: found.organization, scopes: tenantScopes }),
    };
    if (found.isTenant)
      this.#tenants?.follow(request.socket, found.organization, () => !(identify() instanceof RpcError));
    this.#certificates.set(request.socket, identity);
    return identity;
  }
}

/** Whether TLS verified a client certificate. `authorized` alone is also true for a resumed session without one. */
function hasVerifiedCertificate(request: IncomingMessage): boolean {
  const socket = request.socket as TLSSocket;
  return socket.authorized && socket.getPeerX509Certificate() !== undefined;
}

/** Tickets count only in WebSocket handshakes, whose clients may be able to set nothing but the URL. */
function ticketOf(request: IncomingMessage): string | undefined {
  return isWebSocketHandshake(request) ? (query(request).get('ticket') ?? undefined) : undefined;
}
