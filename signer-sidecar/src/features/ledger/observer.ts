/**
 * Indexes the chain for the organization. Only the lease holder works; the other observers wait.
 *
 * The cursor is stored atomically with each batch, so an outage, a crash or a second observer neither loses nor
 * duplicates a block. Every block is fetched by number; new heads only wake the observer.
 */
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { BlockReader, type FullBlock, MalformedBlockError } from '../../adapters/geth/block-reader.ts';
import { CommitUnknownError, StoreUnavailableError } from '../../adapters/store/store.ts';
import { RpcError } from '../../base/errors.ts';
import { ContractValidators } from './contract-validators.ts';
import { type BlockEvents, blockEvents, type LineContext, lineHead } from './events.ts';
import type { Refusal } from './metrics.ts';
import { defaultObserver, type ObserverOptions, type ObserverParts } from './observer-parts.ts';
import { CursorMovedError, OtherChainError, previousOf } from './store.ts';
import type { Scan } from './store-types.ts';
import { Upkeep } from './upkeep.ts';

class RefusedError extends Error {
  override name = 'RefusedError';
  readonly reason: Refusal;
  constructor(reason: Refusal, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Returns the lowest block that is not written yet. */
const lowest = (scans: readonly Scan[]): number => Math.min(...scans.map(({ next }) => next));

export class Observer {
  readonly #parts: ObserverParts;
  readonly #options: ObserverOptions;
  readonly #reader: BlockReader;
  readonly #contractValidators: ContractValidators;
  readonly #upkeep: Upkeep;
  readonly #context: LineContext;
  readonly #now: () => number;
  #scans: Scan[] | undefined;
  #scansAt = 0;
  #checking = false;
  #summarizing = false;
  #leasedUntil = 0;
  #isLeader = false;
  #term: number | undefined;
  #stopped = false;
  #running: Promise<void> = Promise.resolve();
  #lastFailure: string | undefined;

  constructor(parts: ObserverParts) {
    this.#parts = parts;
    this.#options = { ...defaultObserver, ...parts.options };
    this.#reader = new BlockReader(parts.chain);
    this.#now = parts.now ?? Date.now;
    this.#contractValidators = new ContractValidators(parts.chain, parts.members);
    this.#upkeep = new Upkeep({ ...parts, reader: this.#reader, options: this.#options, now: this.#now });
    const { consortium, organization, node, members } = parts;
    this.#context = { consortium, organization, node, memberOf: (address) => members.nameOf(address) };
  }

  get isLeader(): boolean {
    return this.#isLeader;
  }

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    if (this.#isLeader) await this.#parts.store.release(this.#parts.holder).catch(() => undefined);
    this.#setLeader(false);
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      try {
        const progress = await this.step();
        this.#lastFailure = undefined;
        if (!progress) await this.#parts.heads.next(this.#options.pollMs);
      } catch (error) {
        this.#failed(error);
        await this.#parts.heads.next(this.#options.retryMs);
      }
    }
  }

  #failed(error: unknown): void {
    const { log, metrics } = this.#parts;
    if (error instanceof CursorMovedError) {
      this.#scans = undefined;
      return;
    }
    if (error instanceof RefusedError) metrics.refused(error.reason);
    if (error instanceof MalformedBlockError) metrics.refused('malformed');
    const reason = messageOf(error);
    if (reason === this.#lastFailure) return;
    this.#lastFailure = reason;
    const known = error instanceof RpcError || error instanceof StoreUnavailableError || error instanceof RefusedError;
    if (known || error instanceof MalformedBlockError)
      log.warn({ reason }, 'the ledger cannot be observed at the moment; retrying');
    else log.error({ err: error }, 'the ledger cannot be observed; retrying');
  }

  /** Indexes one batch at the head and one of a backfill or rescan. Returns whether more work is ready. */
  async step(): Promise<boolean> {
    if (!(await this.#hasLease())) return false;
    await this.#upkeep.dropExpiredMonths();
    if (this.#scans === undefined || performance.now() - this.#scansAt >= this.#options.refreshMs)
      await this.#refresh();
    const top = await this.#reader.head();
    if (await this.#upkeep.applyStart(top)) await this.#refresh();
    const [head, ...others] = this.#scans as [Scan, ...Scan[]];
    if (this.#checking) this.#checking = await this.#checkOutcomes(lowest(this.#unpaused()));
    if (top - head.next > this.#options.skipBlocks) return this.#skip(head, top);
    // A rescan may extend beyond the head. Blocks that do not exist yet must not block the other scans.
    const end = ({ last }: Scan) => Math.min(last!, top);
    const reportLag = () => {
      const left = others.reduce((sum, scan) => sum + Math.max(end(scan) - scan.next + 1, 0), 0);
      this.#parts.metrics.setLag(top - head.next + 1, left);
      this.#parts.metrics.setPaused(this.#upkeep.pause === 'all', this.#upkeep.pause !== 'none' && left > 0);
    };
    // Report the lag before advancing too, because advancing throws if the next block is rejected.
    reportLag();
    const moved = await this.#advance(head, top);
    const other = this.#unpaused()
      .slice(1)
      .find((scan) => scan.next <= end(scan));
    const filled = other !== undefined && (await this.#advance(other, end(other)));
    reportLag();
    if (this.#summarizing || filled) this.#summarizing = await this.#upkeep.summarize(this.#unpaused());
    return (moved && head.next <= top) || filled || this.#checking || this.#summarizing;
  }

  async #refresh(): Promise<void> {
    const { store, members, outcomes } = this.#parts;
    this.#scans = undefined;
    await store.members(members.all());
    await this.#upkeep.checkSize();
    const scans = await store.scans();
    await outcomes?.reopen(lowest(this.#unpaused(scans)));
    this.#scans = scans;
    this.#scansAt = performance.now();
    this.#checking = this.#summarizing = true;
  }

  /** The head scan goes on at the size limit, because the block log and the consensus alerts depend on it. */
  #unpaused(scans: readonly Scan[] = this.#scans ?? []): readonly Scan[] {
    return this.#upkeep.pause === 'none' ? scans : scans.slice(0, 1);
  }

  /** A party that is down must not stop the observer. Returns whether more outcomes are ready to check. */
  async #checkOutcomes(before: number): Promise<boolean> {
    try {
      return (await this.#parts.outcomes?.step(before)) ?? false;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      return false;
    }
  }

  async #skip(head: Scan, top: number): Promise<boolean> {
    const { store, log } = this.#parts;
    const to = Math.max(top - 16, head.next);
    await store.skipAhead(head, to);
    log.info({ from: head.next, to: to - 1 }, 'skipping ahead to the chain head; older blocks will be backfilled');
    this.#scans = undefined;
    return true;
  }

  async #hasLease(): Promise<boolean> {
    const { store, holder, chainKey, earlierChainKeys, log } = this.#parts;
    if (!store.ready()) throw new StoreUnavailableError('the database is not available');
    const now = performance.now();
    // The lease is renewed after a third of its duration. The database decides expiry by its own clock.
    if (this.#isLeader && now < this.#leasedUntil) return true;
    const { leaseSeconds } = this.#options;
    try {
      const term = await store.lease(holder, chainKey, leaseSeconds, earlierChainKeys);
      if (term !== undefined && !this.#isLeader) log.info({ term }, 'observing the ledger for the organization');
      this.#term = term;
      this.#setLeader(term !== undefined);
    } catch (error) {
      this.#setLeader(false);
      if (error instanceof OtherChainError)
        log.error('the database contains the ledger of another chain; indexing is stopped');
      throw error;
    }
    this.#leasedUntil = now + leaseSeconds * 333;
    return this.#isLeader;
  }

  #setLeader(leads: boolean): void {
    if (leads !== this.#isLeader) {
      this.#scans = undefined;
      this.#upkeep.reset();
    }
    this.#isLeader = leads;
    this.#parts.metrics.setLeader(leads);
  }

  /** @returns whether the scan made progress */
  async #advance(scan: Scan, top: number): Promise<boolean> {
    const { batchBlocks, batchTransactions } = this.#options;
    const to = Math.min(top, scan.next + batchBlocks - 1);
    if (to < scan.next) return false;
    const full = await this.#reader.read(scan.next, to, batchTransactions);
    if (full.length === 0) return false; // The node claims a head that it does not have.
    if (scan.previous !== undefined && full[0]!.block.parentHash !== scan.previous.hash) {
      if (scan.kind === 'head') await this.#reorganize(scan);
      else
        throw new RefusedError('unlinked', `the parent hash of block ${scan.next} does not match the previous block`);
      return true;
    }
    const sealed = await this.#contractValidators.apply(full);
    const batch = this.#events(scan, (await this.#parts.outcomes?.apply(sealed)) ?? sealed);
    const isHead = scan.kind === 'head';
    if (scan.kind !== 'rescan' && !scan.logged) await this.#print(batch);
    const replaced = await this.#store(scan, batch);
    const fresh = scan.logged ? [] : batch.filter(({ number }) => !replaced.has(number));
    if (scan.kind === 'rescan') await this.#print(fresh);
    const live = isHead && batch.at(-1)!.number === top ? this.#now() / 1000 : undefined;
    for (const block of fresh) this.#parts.metrics.block(block, isHead, block === batch.at(-1) ? live : undefined);
    const last = batch.at(-1)!;
    scan.next = last.number + 1;
    scan.previous = previousOf(last);
    if (scan.kind === 'fill' && last.number === scan.last) await this.#checkEnd(last);
    return true;
  }

  #events(scan: Scan, full: readonly FullBlock[]): BlockEvents[] {
    let { previous } = scan;
    const batch: BlockEvents[] = [];
    for (const one of full) {
      const events = blockEvents(one, previous, this.#context);
      const { fault } = events.sealing;
      const linked = previous === undefined || events.parentHash === previous.hash;
      if (fault !== undefined || !linked) {
        if (batch.length > 0) return batch; // Keep the valid blocks before the bad one.
        const reason = fault ?? 'unlinked';
        throw new RefusedError(
          reason,
          `block ${events.number} is not believed: it failed validation (${reason}). The node is faulty or compromised`,
        );
      }
      batch.push(events);
      previous = previousOf(events);
    }
    return batch;
  }

  async #print(batch: readonly BlockEvents[]): Promise<void> {
    const lines = batch.flatMap(({ line, transactionLines, eventLines }) => [line, ...transactionLines, ...eventLines]);
    await this.#parts.output.write(lines);
  }

  /** Stores a batch, retrying for as long as the database is down. Only this one batch is held in memory. */
  async #store(scan: Scan, batch: readonly BlockEvents[]): Promise<Set<number>> {
    const { store, log } = this.#parts;
    const oldest = this.#upkeep.oldest();
    // Other scans begin within the retention period. Leaving out a block that expired since would leave an unknown gap.
    const kept = batch.filter(({ number, timestamp }) => timestamp >= oldest || (scan.kind !== 'rescan' && number > 0));
    for (let tries = 1; ; tries += 1) {
      try {
        if (this.#upkeep.pause !== 'all') return await store.write(scan, batch, kept);
        await store.defer(scan, batch);
        return new Set();
      } catch (error) {
        if (error instanceof CursorMovedError && tries > 1 && (await this.#isStored(scan, batch))) return new Set();
        if (!(error instanceof StoreUnavailableError) && !(error instanceof CommitUnknownError)) throw error;
        if (this.#stopped) throw error;
        if (tries === 1) log.warn({ reason: error.message }, 'ledger indexing is waiting for the database');
        await new Promise((resolve) => setTimeout(resolve, this.#options.retryMs));
      }
    }
  }

  /** Whether a write with a lost response succeeded: the cursor is then where this batch put it. */
  async #isStored(scan: Scan, batch: readonly BlockEvents[]): Promise<boolean> {
    const { holder, chainKey, earlierChainKeys } = this.#parts;
    // If the term changed, another observer may have stored and counted the batch. The metrics then leave it out,
    // because the rows do not show who wrote them.
    if ((await this.#parts.store.lease(holder, chainKey, this.#options.leaseSeconds, earlierChainKeys)) !== this.#term)
      return false;
    const now = (await this.#parts.store.scans()).find(({ id }) => id === scan.id);
    const last = batch.at(-1)!;
    if (now === undefined) return (await this.#parts.store.hashOf(last.number)) === last.hash;
    return now.next === last.number + 1 && now.previous?.hash === last.hash;
  }

  async #reorganize(scan: Scan): Promise<void> {
    const { store, metrics, output, log } = this.#parts;
    let fork = scan.next - 1;
    while (fork >= 0) {
      const stored = await store.hashOf(fork);
      if (stored === undefined || stored === (await this.#reader.hashOf(fork))) break;
      fork -= 1;
    }
    const depth = scan.next - 1 - fork;
    const time = new Date(this.#now()).toISOString();
    const event = { event: 'reorganization', block: fork + 1, depth, was: scan.previous!.hash };
    const removed = await store.rewind(scan, fork + 1);
    await output.write([lineHead(this.#context, time) + JSON.stringify(event).slice(1)]);
    const { node } = this.#parts;
    const id = `${fork + 1}/reorganization/${scan.previous!.hash}`;
    await store.events([{ id, time, event: 'reorganization', node, subject: String(fork + 1), detail: { depth } }]);
    metrics.reorganized(removed);
    log.warn({ block: fork + 1, depth }, 'the chain was reorganized');
    this.#scans = undefined;
  }

  /** Checks that a finished backfill links to the block after it, and requests a rescan otherwise. */
  async #checkEnd(last: BlockEvents): Promise<void> {
    const { store, metrics, log } = this.#parts;
    const parent = await store.parentOf(last.number + 1);
    if (parent === undefined || parent === last.hash) return;
    metrics.refused('unlinked');
    log.error({ block: last.number }, 'a backfilled block is not the parent of the next block; rescanning the range');
    await store.requestRescan(Math.max(last.number - 1_000, 0), last.number + 1);
  }
}
