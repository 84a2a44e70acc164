/** Keeps the timeline of payees current, and finds the payments that end a doubt about an address. */
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import type { Queries } from '../../adapters/store/store.ts';
import {
  type FormerPayment,
  isPaidSince,
  lastPayment,
  type NamedAddress,
  readEdits,
  readVersions,
} from './history-rows.ts';
import { PayeeTimeline, pastOf, type Tenure } from './timeline.ts';

/** A gateway that loads an edit later can still pay the former address, or store a version that this gateway skipped. */
const REFRESH_MS = 60_000;
const MAX_ACCEPTED = 10_000;

/** @param isLost set if the database lacks the version, as after a failover */
type StoreVersion = (snapshot: PolicySnapshot, isLost: boolean) => Promise<void>;

export class PayeeHistory {
  /** Await `load` first. */
  timeline = new PayeeTimeline();
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #store: StoreVersion;
  /** Emptied with each refresh. */
  readonly #lastPayments = new Map<Tenure, FormerPayment | undefined>();
  /** The addresses that are no longer doubted, each with its payer. */
  readonly #accepted = new BoundedMap<string, true>(MAX_ACCEPTED);
  #refresh: { hash: string; expiresAt: number; done: Promise<void> } | undefined;

  constructor(queries: Queries, organization: string, store: StoreVersion) {
    this.#queries = queries;
    this.#organization = organization;
    this.#store = store;
  }

  /**
   * Reads the versions that were stored since the last read. Do not call it within a database transaction.
   * @param wanted other versions that the timeline should have
   * @throws StoreUnavailableError
   */
  load(snapshot: PolicySnapshot, wanted: readonly (string | undefined)[] = []): Promise<void> {
    const { hash } = snapshot;
    const previous = this.#refresh;
    const isFresh = previous?.hash === hash && performance.now() < previous.expiresAt;
    if (isFresh && wanted.every((each) => each === undefined || this.timeline.has(each))) return previous.done;
    // A closed database stores nothing, but can be read.
    const done = Promise.allSettled([previous?.done, this.#store(snapshot, false)]).then(async () => {
      await this.#read();
      if (this.timeline.has(hash) || this.#refresh?.hash !== hash) return;
      await Promise.allSettled([this.#store(snapshot, true)]);
      await this.#read();
    });
    const refresh = { hash, expiresAt: performance.now() + REFRESH_MS, done };
    this.#refresh = refresh;
    done.then(
      () => {
        if (this.timeline.isEmpty && this.timeline.has(hash)) refresh.expiresAt = Infinity;
      },
      () => (refresh.expiresAt = 0),
    );
    return done;
  }

  async #read(): Promise<void> {
    const { newest } = this.timeline;
    let versions = await readVersions(this.#queries, this.#organization, newest?.number ?? 0);
    // A failover or a restore can take versions away.
    const isSame = versions[0]?.hash === newest?.hash && versions[0]?.time === newest?.time;
    if (newest !== undefined)
      versions = isSame ? versions.slice(1) : await readVersions(this.#queries, this.#organization, 0);
    const edits = await readEdits(this.#queries, this.#organization, versions);
    if (!isSame) this.timeline = new PayeeTimeline();
    for (const [at, version] of versions.entries()) this.timeline.add(version, edits[at]!);
    this.#lastPayments.clear();
  }

  /**
   * Returns the other address at which a payee was last paid, unless the payer's own payment or an approved one has
   * gone to its present address since. A payee that never had another address costs no query of payments.
   * @throws StoreUnavailableError
   */
  async formerAddress(tenure: Tenure, payer?: AuditActor): Promise<string | undefined> {
    if (tenure.previous.length === 0) return undefined;
    const past = [...pastOf(tenure)];
    if (!this.#lastPayments.has(tenure)) {
      const others = past.filter(({ address }) => address !== tenure.address).map((each) => this.#named([each]));
      this.#lastPayments.set(tenure, await lastPayment(this.#queries, others));
    }
    const last = this.#lastPayments.get(tenure);
    if (last === undefined) return undefined;
    // A payment under a name that had no such past raised no doubt, and so ends none.
    const doubted = (): Tenure[] =>
      past.filter(
        (each) => each.address === tenure.address && [...pastOf(each)].some(({ address }) => address === last.address),
      );
    return (await this.#isPaid(tenure, doubted, last.at, payer)) ? undefined : last.address;
  }

  /** Whether the payer's own payment or an approved one has gone to a payee at its present address. */
  isPaid(tenure: Tenure, payer?: AuditActor): Promise<boolean> {
    const same = (): Tenure[] => [...pastOf(tenure)].filter(({ address }) => address === tenure.address);
    return this.#isPaid(tenure, same, '-infinity', payer);
  }

  async #isPaid(tenure: Tenure, counted: () => Tenure[], since: string, payer?: AuditActor): Promise<boolean> {
    const key = JSON.stringify([tenure.name, tenure.address, since, payer?.issuer, payer?.subject]);
    if (this.#accepted.has(key)) return true;
    const isPaid = await isPaidSince(this.#queries, this.#named(counted()), since, payer);
    if (isPaid) this.#accepted.set(key, true);
    return isPaid;
  }

  /** @param tenures of one address */
  #named(tenures: readonly Tenure[]): NamedAddress {
    return { address: tenures[0]!.address, versions: tenures.flatMap((each) => this.timeline.hashesOf(each)) };
  }
}
