/** A token verifier that reloads its issuers from a file, and lets a token with a new key wait for that key. */

import { hash } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import {
  ISSUER_ORIGINS_FILE,
  type IssuersFileEntry,
  type IssuersStatus,
  issuerOriginsSchema,
  issuersFileSchema,
  issuersVersion,
  type LoadedIssuer,
  REMOVED_USERS_FILE,
  removedUsersSchema,
} from '@quorum-operator/common/contracts/issuers-file.ts';
import { decodeJwt, decodeProtectedHeader } from 'jose';
import type { Logger } from 'pino';
import { badToken, databaseNotAccepted, databaseUnavailable, keyPending } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { Repeater } from '../../base/repeater.ts';
import type { RestRoute } from '../../base/rest-route.ts';
import type { AcceptedIssuers } from '../../features/configuration/accepted-issuers.ts';
import { isSame } from '../../features/configuration/configuration.ts';
import { DisabledUsers } from '../../features/users/disabled-users.ts';
import { TokenVerifier } from './tokens.ts';

export interface FollowOptions {
  pollMs: number;
  /** Time that tokens wait for a key, counted from the first token that named it. */
  waitMs: number;
  /** Limit for waiting requests and for remembered unknown keys, because any client can invent a `kid`. */
  maxWaiting: number;
}

const defaults: FollowOptions = { pollMs: 1_000, waitMs: 15_000, maxWaiting: 256 };

interface KeyName {
  issuer: string;
  kid: string;
}

/** The signer of a gateway, which records the declared issuers and decides which of them count. */
export interface IssuerSupervisor {
  /** @param at Unix time, in milliseconds, at which the issuers reached the gateway */
  report(declared: readonly LoadedIssuer[], at: number): void;
  acceptedIssuers(declared: readonly LoadedIssuer[]): AcceptedIssuers | undefined;
}

export class FollowedIssuers extends TokenVerifier {
  /** The disabled users of a signer in other pods. They come with that signer's issuers, so neither applies alone. */
  readonly disabled = new DisabledUsers();
  /** `issuersVersion` of the file that `disabled` comes from. */
  disabledVersion: string | undefined;
  readonly #file: string | undefined;
  readonly #log: Logger;
  readonly #options: FollowOptions;
  readonly #repeater = new Repeater();
  readonly #events = new EventEmitter().setMaxListeners(0);
  /** Unknown and removed keys, oldest first, with the `performance.now()` until which tokens wait for them. */
  readonly #missing = new Map<string, number>();
  /** By issuer, the `performance.now()` until which the status requests a key fetch from the operator. */
  readonly #fetchRequests = new Map<string, number>();
  #issuers: readonly IssuersFileEntry[] = [];
  #version: string | undefined;
  #origins: string | undefined;
  #declared: { issuers: readonly LoadedIssuer[]; at: number } | undefined;
  #supervisor: IssuerSupervisor | undefined;
  /** Undefined while the supervisor cannot decide. */
  #wider: { votes: TokenVerifier; recovery: TokenVerifier; awaitsDatabase?: boolean } | undefined;

  /** @param configured used only without a file, because this older copy may hold revoked keys */
  constructor(
    configured: readonly IssuersFileEntry[],
    file: string | undefined,
    log: Logger,
    options: Partial<FollowOptions> = {},
  ) {
    super([]);
    this.#file = file;
    this.#log = log;
    this.#options = { ...defaults, ...options };
    if (file === undefined) this.#declared = { issuers: configured, at: Date.now() };
    else this.#repeater.startInterval(() => this.reload(), this.#options.pollMs);
    this.#loadDisabled('');
    this.review();
    this.reload();
  }

  supervise(supervisor: IssuerSupervisor): void {
    this.#supervisor = supervisor;
    this.review();
  }

  /** Applies the supervisor's current decision to the declared issuers. */
  review(): void {
    const { issuers = [], at } = this.#declared ?? {};
    const accepted = this.#supervisor
      ? this.#supervisor.acceptedIssuers(issuers)
      : { all: issuers, votes: [], recovery: [] };
    this.#replace(accepted?.all ?? []);
    this.#wider = accepted && {
      ...accepted,
      votes: new TokenVerifier(accepted.votes),
      recovery: new TokenVerifier(accepted.recovery),
    };
    if (at !== undefined) this.#supervisor?.report(issuers, at);
  }

  get issuers(): IssuersFileEntry[] {
    return [...this.#issuers];
  }

  status(): IssuersStatus {
    const wanted = [...this.#fetchRequests].filter(([, until]) => until > performance.now()).map(([issuer]) => issuer);
    const isDeclared = this.#issuers.every((entry) => this.#declared?.issuers.some((other) => isSame(entry, other)));
    return { version: this.#version, wanted, enforced: isDeclared ? undefined : this.#issuers };
  }

  /** If the file is missing or invalid, the current issuers stay in effect. */
  reload(): void {
    const files = this.#file === undefined ? undefined : readMount(this.#file);
    if (files !== undefined) this.#loadDisabled(files.removedUsers);
    if (files === undefined || (issuersVersion(files.text) === this.#version && files.origins === this.#origins))
      return;
    this.#version = issuersVersion(files.text);
    this.#origins = files.origins;
    try {
      const origins = issuerOriginsSchema.parse(JSON.parse(files.origins));
      const issuers = issuersFileSchema
        .parse(JSON.parse(files.text))
        .issuers.map((entry) => ({ ...entry, ...origins.find(({ issuer }) => issuer === entry.issuer) }));
      this.#declared = { issuers, at: this.#declared ? Date.now() : files.at };
      this.review();
      this.#log.info({ version: this.#version, keys: keysOf(this.#issuers) }, 'issuers loaded');
    } catch (error) {
      this.#log.error(
        { err: error, file: this.#file },
        'the issuers file is invalid; the previous issuers remain active',
      );
    }
  }

  override async verify(token: string, issuersFor?: RestRoute['issuersFor']): Promise<Identity> {
    if (this.#wider === undefined) throw databaseUnavailable(new Error('the confirmed issuers have not been read'));
    const identity = issuersFor && (await this.#wider[issuersFor].verify(token).catch(() => undefined));
    if (identity !== undefined) return identity;
    const key = this.#fetchableKey(token);
    if (key !== undefined) await this.#waitFor(key);
    const { votes, awaitsDatabase } = this.#wider;
    if (!awaitsDatabase) return super.verify(token);
    return super.verify(token).catch(async () => {
      await votes.verify(token);
      throw databaseNotAccepted();
    });
  }

  close(): void {
    void this.#repeater.stop();
  }

  /** An invalid list counts as unknown. */
  #loadDisabled(text: string): void {
    const version = issuersVersion(text);
    if (version === this.disabledVersion) return;
    this.disabledVersion = version;
    this.disabled.set(
      text === '' ? { disabled: [], deleted: [] } : (removedUsersSchema.safeParse(parseJson(text)).data ?? null),
    );
  }

  #replace(issuers: readonly IssuersFileEntry[]): void {
    const before = keysOf(this.#issuers);
    this.replaceIssuers(issuers);
    this.#issuers = issuers;
    // A client with a retired key needs a new token, so it gets its 401 at once.
    for (const key of before) if (!this.#has(key)) this.#remember(key, 0);
    this.#fetchRequests.clear();
    this.#events.emit('loaded');
  }

  /** Returns the unknown key that an otherwise plausible token names, if the operator can fetch it. */
  #fetchableKey(token: string): KeyName | undefined {
    if (!this.#issuers.some(({ fetched }) => fetched) || this.claim(token) === undefined) return undefined;
    const { kid } = decodeProtectedHeader(token);
    const { iss } = decodeJwt(token);
    const known = this.#issuers.find(({ issuer, fetched }) => fetched && issuer === iss);
    if (known === undefined || typeof kid !== 'string') return undefined;
    const key = { issuer: known.issuer, kid };
    return this.#has(key) ? undefined : key;
  }

  /** @throws RpcError 401 when the key does not arrive in time, 503 when too many requests wait */
  async #waitFor(key: KeyName): Promise<void> {
    const { waitMs, maxWaiting } = this.#options;
    const until = this.#missing.get(idOf(key)) ?? this.#remember(key, performance.now() + waitMs);
    while (!this.#has(key)) {
      this.#fetchRequests.set(key.issuer, performance.now() + FETCH_REQUEST_MS);
      const leftMs = Math.ceil(until - performance.now());
      if (leftMs <= 0) {
        const action = 'Get a new token. If that also fails, check the IssuerKeysReady condition of this resource.';
        throw badToken('no key of its issuer matches', action);
      }
      if (this.#events.listenerCount('loaded') >= maxWaiting) throw keyPending();
      await once(this.#events, 'loaded', { signal: AbortSignal.timeout(Math.min(leftMs, FETCH_REQUEST_MS)) }).catch(
        () => {},
      );
    }
  }

  #has({ issuer, kid }: KeyName): boolean {
    return this.#issuers.some((known) => known.issuer === issuer && known.jwks.keys.some((key) => key.kid === kid));
  }

  #remember(key: KeyName, until: number): number {
    this.#missing.set(idOf(key), until);
    const [oldest] = this.#missing.keys();
    if (this.#missing.size > this.#options.maxWaiting) this.#missing.delete(oldest!);
    return until;
  }
}

/** Longer than the operator's poll interval plus its minimum interval between fetches, so that one token is enough for a fetch. */
const FETCH_REQUEST_MS = 8_000;

/** Hashed, because a `kid` can be as long as a token. */
const idOf = ({ issuer, kid }: KeyName): string => hash('sha256', JSON.stringify([issuer, kid]), 'base64');

function keysOf(issuers: readonly IssuersFileEntry[]): KeyName[] {
  return issuers.flatMap(({ issuer, jwks }) =>
    jwks.keys.flatMap(({ kid }) => (kid === undefined ? [] : { issuer, kid })),
  );
}

/** Reads all files from the same version of the mount, so that keys never get the origin of other keys. */
function readMount(file: string): { text: string; origins: string; removedUsers: string; at: number } | undefined {
  try {
    const resolved = realpathSync.native(file);
    const beside = (name: string, ifAbsent: string): string => {
      const path = join(dirname(resolved), name);
      return existsSync(path) ? readFileSync(path, 'utf8') : ifAbsent;
    };
    // Issuers last: if the kubelet deletes this version meanwhile, the other files must not seem absent.
    const [origins, removedUsers] = [beside(ISSUER_ORIGINS_FILE, '[]'), beside(REMOVED_USERS_FILE, '')];
    return { origins, removedUsers, text: readFileSync(resolved, 'utf8'), at: statSync(resolved).ctimeMs };
  } catch {
    return undefined;
  }
}
