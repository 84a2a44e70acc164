/**
 * The gateway's only way to its database. It checks every second, and on every new connection, that the database is
 * the signer's. Any other database is neither migrated nor written.
 */
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { DatabaseIdentity, Fence } from '@quorum-operator/common/contracts/signer-database.ts';
import type { Logger } from 'pino';
import { OUTDATED } from '../../adapters/store/fence.ts';
import { migrate, NEWEST_MIGRATION } from '../../adapters/store/migrate.ts';
import { openStore } from '../../adapters/store/open.ts';
import { type Driver, type Exec, type Queries, type Store, StoreUnavailableError } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { hasRunningGateway } from '../nonces/failover-rows.ts';
import { decide, isOfSigner, switchesClosed } from './decide.ts';
import { Expectation, type Expected } from './expectation.ts';
import { GuardedStore } from './guarded-store.ts';
import {
  type Found,
  type IdentityRow,
  markAccepted,
  markUncompared,
  readIdentity,
  readIdentityRow,
  setClosed,
} from './rows.ts';

const CHECK_MS = 1_000;
/** Time for which a request counts as waiting for a migration. */
const DEMAND_MS = 60_000;

const SEE_STATUS = 'See the conditions of the HsmSigner (kubectl describe hsmsigner)';
const REFUSALS = {
  unread: "the database's identity is being checked",
  empty: `the database is empty, and the gateway is not allowed to initialize it. ${SEE_STATUS}`,
  foreign: `the database is not this signer's. ${SEE_STATUS}`,
  closed: `the database is closed for a move. ${SEE_STATUS}`,
  premature:
    'the database will be migrated when this pod can serve, and clients come to it or the other gateways have stopped',
  uncompared:
    'the database may be behind the chain. Signing starts when a node has a new block, and the two have been compared',
};

const isTooNew = ({ minWriter }: IdentityRow): boolean => minWriter > NEWEST_MIGRATION;

export class SignerDatabase {
  /** Usable while the database is serving and is known not to be behind the chain. */
  readonly store: Store;
  /**
   * Also usable before the comparison with the chain. For the audit log and the service token's login, without which
   * Tessera, and so the node, could not start.
   */
  readonly beforeComparison: Store;
  /** Also usable while the database is closed. For backups and the list of disabled users, which only read. */
  readonly forBackup: Store;
  /** Awaited before the gateway begins to use a database, in the transaction that checks its identity. */
  beforeUse: ((queries: Queries) => Promise<unknown>) | undefined;
  /** Whether the pod could serve if it had its database. One that never starts must be able to return to its previous image. */
  canServe: () => Promise<boolean> = async () => true;
  readonly #driver: Driver;
  readonly #expectation: Expectation;
  readonly #addresses: readonly string[];
  readonly #log: Logger;
  readonly #repeater = new Repeater();
  /** The id that each connection has shown. */
  readonly #verified = new WeakMap<object, string>();
  #identity: DatabaseIdentity | undefined;
  /** Set while the database is the signer's, and migrated. */
  #own: IdentityRow | undefined;
  #failure: string | undefined;
  readonly #demandedAt = { client: Number.NEGATIVE_INFINITY, cluster: Number.NEGATIVE_INFINITY };
  #checked = Promise.withResolvers<void>();

  constructor({ database, policiesFile, accounts }: SignerConfig, log: Logger, checkMs = CHECK_MS) {
    this.#expectation = new Expectation(policiesFile);
    this.#addresses = accounts.map(({ address }) => address.toLowerCase());
    this.#log = log;
    this.#driver = openStore(database, log, (connection, queries) => this.#verify(connection, queries));
    const ifClosed = () => (this.#own?.closed ? REFUSALS.closed : undefined);
    this.forBackup = this.#guarded(() => undefined);
    this.beforeComparison = this.#guarded(ifClosed);
    this.store = this.#guarded(() => ifClosed() ?? (this.#own?.compared ? undefined : REFUSALS.uncompared));
    let turn = 0;
    // Each new connection is verified, and a closed database refuses writes itself, so a serving one needs fewer checks.
    const isServing = (): boolean => this.#own?.compared === true && !this.#own.closed;
    this.#repeater.start(async () => (turn++ % 2 === 1 && isServing()) || this.#check(), checkMs);
  }

  /** Returns undefined until the database has been read. */
  identity(): DatabaseIdentity | undefined {
    return this.#identity;
  }

  fence(): Fence {
    return { version: NEWEST_MIGRATION, minWriter: this.#own?.minWriter };
  }

  /** Whether the database refuses this gateway's writes. */
  isOutdated(): boolean {
    return this.#own !== undefined && isTooNew(this.#own);
  }

  /**
   * Notes a request that needs the database, which may start a waiting migration.
   * @param by `cluster` is Tessera or a backup. They try every gateway, and must succeed while the node is down.
   */
  demand(by: 'client' | 'cluster'): void {
    this.#demandedAt[by] = performance.now();
  }

  /** Returns the id of a serving database that must be compared with the chain. */
  uncompared(): string | undefined {
    return this.#own?.compared === false && !this.#own.closed ? this.#own.id : undefined;
  }

  /**
   * Runs `load` in one transaction, if the database has no schema.
   * @param load creates the schema and inserts the rows. It should roll back, by throwing, unless `isOwn` then holds.
   * @returns undefined if the database is not empty
   */
  loadIfEmpty<T>(
    load: (queries: Queries, exec: Exec, isOwn: () => Promise<boolean>) => Promise<T>,
  ): Promise<T | undefined> {
    return this.#driver.unguarded(async (queries, exec) => {
      if ((await readIdentity(queries)) !== 'empty') return undefined;
      return load(queries, exec, async () =>
        isOfSigner((await readIdentity(queries)) as IdentityRow, this.#expectation.read().id, this.#addresses),
      );
    });
  }

  /** @param refusal is asked only about the signer's own database */
  #guarded(refusal: () => string | undefined): Store {
    return new GuardedStore(this.#driver, {
      refusal: () => (this.#own === undefined ? this.#whyNotOwn() : refusal()),
      changed: async () => {
        if (this.#repeater.stopped) throw new StoreUnavailableError('the database connection was closed');
        await this.#checked.promise;
      },
      close: async () => {
        await Promise.all([this.#repeater.stop(), this.#driver.close()]);
        this.#checked.resolve();
      },
    });
  }

  #whyNotOwn(): string {
    const state = this.#identity?.state;
    return this.#failure ?? REFUSALS[state === 'empty' || state === 'foreign' ? state : 'unread'];
  }

  /** Reads the id once per connection, because a host name can lead to another server at any time. */
  async #verify(connection: object, queries: Queries): Promise<void> {
    if (!this.#verified.has(connection) || this.#verified.get(connection) !== this.#own?.id) {
      const found = await readIdentity(queries);
      if (typeof found === 'string' || found.id !== this.#own?.id) {
        this.#own = undefined;
        throw new StoreUnavailableError(this.#whyNotOwn());
      }
      this.#verified.set(connection, found.id);
    }
  }

  async #check(): Promise<void> {
    try {
      await this.#driver.whenReady();
      const expected = this.#expectation.read();
      const { kind, found } =
        (await this.#confirm(expected)) ??
        (await this.#driver.unguarded((queries, exec) => this.#admit(queries, exec, expected)));
      if (kind === 'own') await this.#use(found as IdentityRow, expected);
      else
        this.#report(kind === 'foreign' && typeof found === 'object' ? { state: kind, id: found.id } : { state: kind });
      this.#failure = undefined;
    } catch (error) {
      const isNews = messageOf(error) !== this.#failure && !(error instanceof StoreUnavailableError);
      if (isNews) this.#log.warn({ err: error }, 'failed to check, migrate or close the database; retrying');
      this.#failure = messageOf(error);
    }
    this.#checked.resolve();
    this.#checked = Promise.withResolvers();
  }

  /** Confirms the database in use with a single statement. Returns undefined if `#admit` must decide. */
  async #confirm(expected: Expected): Promise<{ kind: 'own'; found: Found } | undefined> {
    const found = this.#own && (await readIdentityRow(this.#driver, 'identity-read').catch(() => undefined));
    if (typeof found !== 'object' || found.id !== this.#own?.id) return undefined;
    const decision = decide(found, expected, this.#addresses);
    return decision.kind === 'own' && !decision.accept && !decision.compare ? { kind: 'own', found } : undefined;
  }

  /** Decides and migrates in one transaction, so that both concern the same database. */
  async #admit(queries: Queries, exec: Exec, expected: Expected) {
    const found: Found = await readIdentity(queries);
    const decision = decide(found, expected, this.#addresses);
    const isKnown = decision.kind === 'own' && typeof found === 'object' && found.id === this.#own?.id;
    if (!isKnown) this.#own = undefined;
    if (decision.kind !== 'own' || (isKnown && !decision.accept && !decision.compare)) return { ...decision, found };
    if (!isKnown) {
      await this.#migrate(queries, exec, found);
      await this.beforeUse?.(queries);
    }
    if (decision.accept) await markAccepted(queries, decision.accept.replaces);
    if (decision.compare) await markUncompared(queries);
    return { ...decision, found: await readIdentity(queries) };
  }

  async #migrate(queries: Queries, exec: Exec, found: Found): Promise<void> {
    if (typeof found === 'object' && isTooNew(found)) return;
    const raisesFence = found === 'unnamed' || (found !== 'empty' && found.minWriter < NEWEST_MIGRATION);
    if (raisesFence && !(await this.#isDue(queries))) throw new StoreUnavailableError(REFUSALS.premature);
    const applied = await migrate(queries, exec, this.#driver.kind === 'postgres');
    if (applied.length > 0) this.#log.info({ applied }, 'database migrated');
  }

  /** A migration stops the running gateways from signing, so it waits until they have left or their clients come here. */
  async #isDue(queries: Queries): Promise<boolean> {
    const waits = (by: 'client' | 'cluster'): boolean => performance.now() - this.#demandedAt[by] < DEMAND_MS;
    if (await hasRunningGateway(queries)) return waits('client') && this.canServe();
    return waits('cluster') || this.canServe();
  }

  async #use(found: IdentityRow, { file }: Expected): Promise<void> {
    this.#expectation.adopt(found.id);
    const mayWrite = !isTooNew(found);
    if (!mayWrite && !this.isOutdated())
      this.#log.error({ version: NEWEST_MIGRATION, minWriter: found.minWriter }, `${OUTDATED}; it signs nothing`);
    if (mayWrite && this.#own === undefined) {
      this.#failure = 'indexes are being built';
      await this.#driver.buildIndexes();
    }
    let row = found;
    if (mayWrite && file !== undefined && switchesClosed(row, file)) {
      // Take no new requests while the running ones finish.
      this.#own = { ...row, closed: true };
      row = await this.#driver.transaction(async (queries) => {
        await setClosed(queries, file.closed, file.modifiedAt);
        return (await readIdentity(queries)) as IdentityRow;
      });
    }
    this.#own = row;
    const { id, closed, replaces } = row;
    this.#report({ state: closed ? 'closed' : 'serving', id, ...(replaces === null ? {} : { replaces }) });
  }

  #report(identity: DatabaseIdentity): void {
    if (JSON.stringify(identity) !== JSON.stringify(this.#identity))
      this.#log[this.#own === undefined ? 'warn' : 'info']({ identity }, 'database identity checked');
    this.#identity = identity;
  }
}
