/** Who is asking: a token, else a ticket, else a client certificate, else nobody. Failures are counted per address. */
import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { isWebSocketHandshake } from '@quorum-operator/common/base/http-upgrade.ts';
import type { DoorConfig } from '@quorum-operator/common/contracts/door-config.ts';
import { type CertificateRole, identifyCertificate, type TrustedAuthorities } from '../../base/certificates.ts';
import { clientAddress } from '../../base/client-address.ts';
import { badTicket, missingToken, RpcError, rateLimited } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { RateLimiter } from '../../base/limits.ts';
import { PASSED_METHODS, PRIVATE_METHODS } from '../../base/methods.ts';
import { Scopes } from '../../base/scopes.ts';
import { addressKey, Bans } from './bans.ts';
import { query } from './target.ts';
import type { Tickets } from './tickets.ts';
import { bearer, type TokenVerifier } from './tokens.ts';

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

/** What a certificate's role may do at the users' door. Nobody signs with a certificate: signing is for users. */
const scopesByRole: Record<CertificateRole, Scopes> = {
  operator: new Scopes(observing),
  monitoring: new Scopes(observing),
  // the organization's other doors: what users may have passed to a node, and the way to the transaction manager
  node: new Scopes([...PASSED_METHODS, ...PRIVATE_METHODS].map((method) => `rpc://${method}`)),
  signer: new Scopes([]),
  tessera: new Scopes([]),
  postgres: new Scopes([]),
  backup: new Scopes([]),
};

/** Where a turn is taken, and by whose key. */
type Turn = [limiter: RateLimiter, key: string];

/** By what a request says who it is from; with neither, by its connection's certificate. */
interface Shown {
  token: string | undefined;
  ticket: string | undefined;
}

export class Authenticator {
  /** Addresses from which nothing but refused requests come. */
  readonly bans = new Bans();
  readonly #tokens: TokenVerifier;
  readonly #tickets: Tickets | undefined;
  readonly #own: { consortium: string; organization: string };
  readonly #trusted: () => TrustedAuthorities;
  /**
   * Turns of requests whose token or certificate is not known yet to be good; a good one gives its turn back. By address, where many
   * may share one: when a flood has taken all its turns, there are others for who may be good.
   */
  readonly #strangers = new RateLimiter({ perSecond: 20, burst: 60 });
  readonly #likely = new RateLimiter({ perSecond: 20, burst: 60 });
  /** By user, of whom a good token was here before: a flood would have to know their names. Few, since all of them add up. */
  readonly #returning = new RateLimiter({ perSecond: 0.2, burst: 5 });
  readonly #certificates = new WeakMap<object, Identity>();

  /** @param tickets absent: this door has no database to keep them in */
  constructor(
    tokens: TokenVerifier,
    tickets: Tickets | undefined,
    node: DoorConfig['node'],
    trusted: () => TrustedAuthorities,
  ) {
    this.#tokens = tokens;
    this.#tickets = tickets;
    this.#own = { consortium: node.consortium, organization: node.organization };
    this.#trusted = trusted;
  }

  /** @throws RpcError 401 or 429 */
  async identify(request: IncomingMessage): Promise<Identity> {
    const token = bearer(request.headers.authorization) ?? bearerOfProtocol(request);
    const shown: Shown = { token, ticket: token === undefined ? ticketOf(request) : undefined };
    const known = this.#known(request, shown);
    const address = clientAddress(request.socket);
    if (known !== undefined) {
      this.bans.good(address);
      return known;
    }
    const [limiter, key] = this.#takeTurn(request, shown, address);
    const identity = await this.#verified(request, shown);
    limiter.refund(key);
    this.bans.good(address);
    return identity;
  }

  #known(request: IncomingMessage, { token, ticket }: Shown): Identity | undefined {
    if (token !== undefined) return this.#tokens.cached(token);
    return ticket === undefined ? this.#knownCertificate(request) : undefined;
  }

  async #verified(request: IncomingMessage, { token, ticket }: Shown): Promise<Identity> {
    if (token !== undefined) return this.#tokens.verify(token);
    if (ticket === undefined) return this.#certificate(request);
    if (this.#tickets !== undefined) return this.#tickets.identify(ticket);
    throw badTicket(
      'this gateway does not accept tickets',
      'Connect to a gateway of the signer that issued the ticket.',
    );
  }

  /** @throws RpcError 429 */
  #takeTurn(request: IncomingMessage, shown: Shown, address: string): Turn {
    let wait = 0;
    for (const turn of this.#turns(request, shown, addressKey(address))) {
      const [limiter, key] = turn;
      wait = limiter.take(key);
      if (wait === 0) return turn;
    }
    this.bans.refused(address);
    throw rateLimited(wait, 'address');
  }

  /** What is further down costs a look at the request, and is come to only when the first is taken. */
  *#turns(request: IncomingMessage, { token, ticket }: Shown, address: string): Generator<Turn> {
    yield [this.#strangers, address];
    const claim = token === undefined ? undefined : this.#tokens.claim(token);
    const mayBeGood = token === undefined ? ticket !== undefined || showsCertificate(request) : claim !== undefined;
    if (mayBeGood) yield [this.#likely, address];
    if (claim?.isKnown) yield [this.#returning, claim.user];
  }

  #knownCertificate(request: IncomingMessage): Identity | undefined {
    const known = this.#certificates.get(request.socket);
    return known !== undefined && known.expiresAt > Date.now() ? known : undefined;
  }

  #certificate(request: IncomingMessage): Identity {
    const raw = (request.socket as TLSSocket).getPeerCertificate?.()?.raw;
    if (raw === undefined) throw missingToken();
    const found = identifyCertificate(raw, this.#trusted(), this.#own);
    if (found instanceof RpcError) throw found;
    const identity: Identity = {
      kind: 'certificate',
      issuer: `certificate:${found.consortium}/${found.organization}`,
      subject: `${found.role}/${found.name}`,
      scopes: scopesByRole[found.role],
      expiresAt: found.expiresAt,
      ...(found.role === 'node' ? { isNode: true } : {}),
    };
    this.#certificates.set(request.socket, identity);
    return identity;
  }
}

/** One that an authority of ours has signed: TLS has looked. A session that is resumed counts as authorized without any, too. */
function showsCertificate(request: IncomingMessage): boolean {
  const socket = request.socket as TLSSocket;
  return socket.authorized && socket.getPeerX509Certificate() !== undefined;
}

/** Browsers cannot set headers on a WebSocket: they offer the sub-protocol `bearer.<JWT>` beside `quorum-rpc`. */
function bearerOfProtocol(request: IncomingMessage): string | undefined {
  if (!isWebSocketHandshake(request)) return undefined;
  const offered = request.headers['sec-websocket-protocol']?.split(',').map((name) => name.trim()) ?? [];
  return offered.find((name) => name.startsWith('bearer.'))?.slice('bearer.'.length);
}

/** Of a WebSocket alone: its client may be able to say nothing but the address. */
function ticketOf(request: IncomingMessage): string | undefined {
  return isWebSocketHandshake(request) ? (query(request).get('ticket') ?? undefined) : undefined;
}
