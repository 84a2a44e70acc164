/** Advances all scans by one bounded piece at a time. */
import { type ChainClient, getHead, getHeader } from '../../adapters/geth/chain.ts';
import type { Store } from '../../adapters/store/store.ts';
import { cached } from '../../base/cached.ts';
import { type Pause, pauseAt } from '../ledger/size-limit.ts';
import { atNode, heldAt, isLost, type NodeContext, type Piece, readPiece } from './read.ts';
import { entryBytes, lastPosting, readScans, rewindScan, storeProgress } from './rows.ts';
import type { Progress, Scan } from './scan.ts';
import {
  type BlockId,
  blockIdOf,
  extendBackwards,
  extendForwards,
  isSameHolding,
  NATIVE,
  type ScanRange,
} from './scan.ts';

const MAX_BLOCKS = 16_384;
const SLOW_MS = 2_000;
/** Interval at which a balance without new entries is compared with the chain's. */
const CHECK_MS = 10_000;

type Step = (node: ChainClient, scans: Scan[], head: BlockId) => Promise<boolean>;

export class Scanner {
  readonly #context: NodeContext & { readonly store: Store };
  readonly #maxBytes: number;
  readonly #bytes: () => Promise<number>;
  /** The length of the next piece, by direction and first holding. */
  readonly #lengths = new Map<string, number>();
  #checkedAt = -Infinity;
  #turn = 0;

  constructor(context: NodeContext & { readonly store: Store }, maxBytes: number) {
    this.#context = context;
    this.#maxBytes = maxBytes;
    this.#bytes = cached(() => entryBytes(context.store), CHECK_MS);
  }

  /** Reads new blocks for every scan. Returns whether more are ready, and throws after trying all scans if one fails. */
  async forwards(): Promise<boolean> {
    await this.#requireRoom(['all']);
    const isDue = performance.now() - this.#checkedAt > CHECK_MS;
    if (isDue) this.#checkedAt = performance.now();
    const groups = await this.#groups(({ to }) => to.blockHash);
    const failures: unknown[] = [];
    let more = false;
    for (const scans of groups) {
      const step: Step = (node, _, head) => this.#advance(node, scans, head, isDue);
      more = (await this.#run(scans, step).catch((error: unknown) => void failures.push(error))) || more;
    }
    if (failures.length > 0) throw failures[0];
    return more;
  }

  /** Reads one piece of history, for each group of scans in turn. Returns whether there was one. */
  async backwards(): Promise<boolean> {
    // The coin needs every block, and would slow the tokens down.
    const all = await this.#groups(({ from }, token) => `${from.block}/${token === NATIVE}`);
    const groups = all.filter(([scan]) => scan!.range.from.block > 0);
    if (groups.length === 0) return false;
    await this.#requireRoom(['all', 'backfill']);
    return this.#run(groups[this.#turn++ % groups.length]!, (node, scans) => this.#backfill(node, scans));
  }

  async #requireRoom(pauses: readonly Pause[]): Promise<void> {
    if (pauses.includes(pauseAt(await this.#bytes(), this.#maxBytes)))
      throw new Error('the statements have reached their size limit. Raise spec.ledger.maxSize, or enlarge the volume');
  }

  /** Groups the scans that can share their reads. */
  async #groups(keyOf: (range: ScanRange, token: string) => string): Promise<Scan[][]> {
    const scans = (await readScans(this.#context.store)).filter(({ followed }) => followed);
    return [...Map.groupBy(scans, ({ tessera, range, token }) => `${tessera}/${keyOf(range, token)}`).values()];
  }

  #run(scans: Scan[], step: Step): Promise<boolean> {
    return atNode(this.#context, scans[0]!.tessera, async (node) => {
      const head = blockIdOf(await getHead(node));
      const { to } = scans[0]!.range;
      if (await isLost(node, head, to)) return this.#rewind(scans[0]!);
      return head.block >= to.block && step(node, scans, head);
    });
  }

  /** Goes back by one block with postings. The next step finds out whether that block is lost too. */
  async #rewind(scan: Scan): Promise<boolean> {
    const { store } = this.#context;
    await rewindScan(store, scan, await lastPosting(store, scan, scan.range.to.block - 1));
    return true;
  }

  async #advance(node: ChainClient, scans: Scan[], head: BlockId, isDue: boolean): Promise<boolean> {
    const { block } = scans[0]!.range.to;
    if (block === head.block && !isDue) return false;
    const piece = block === head.block ? undefined : await this.#read(node, scans, block + 1, head.block, 1);
    const { reached = block, postings = [] } = piece ?? {};
    const end = reached === head.block ? head : blockIdOf(await getHeader(node, reached));
    const progress: Progress[] = [];
    for (const scan of scans) {
      const own = postings.filter((posting) => isSameHolding(posting, scan));
      const checks = (isDue || own.length > 0) && scan.range.checked < reached;
      progress.push(extendForwards(scan, own, end, checks ? await heldAt(node, scan, reached) : undefined));
    }
    await storeProgress(this.#context.store, progress, head.block);
    return reached < head.block;
  }

  async #backfill(node: ChainClient, scans: Scan[]): Promise<boolean> {
    const { block } = scans[0]!.range.from;
    const { reached, postings, nonces } = await this.#read(node, scans, block, 1, -1);
    const next = blockIdOf(await getHeader(node, 1));
    const progress: Progress[] = [];
    for (const scan of scans) {
      const own = postings.filter((posting) => isSameHolding(posting, scan));
      // Every node keeps the state of the genesis.
      const balance = (await heldAt(node, scan, 0)) ?? 0n;
      progress.push(
        extendBackwards(scan, own, { block: reached - 1, nonce: nonces.get(scan.address) }, { balance, next }),
      );
    }
    await storeProgress(this.#context.store, progress);
    return true;
  }

  /** Doubles the length of a piece that was read quickly, and shortens it after a failure, such as too many events. */
  async #read(node: ChainClient, scans: Scan[], start: number, limit: number, direction: 1 | -1): Promise<Piece> {
    const key = `${direction}/${scans[0]!.address}/${scans[0]!.token}`;
    const length = Math.min(this.#lengths.get(key) ?? 64, Math.abs(limit - start) + 1);
    this.#lengths.set(key, Math.ceil(length / 8));
    const started = performance.now();
    const piece = await readPiece(node, scans, start, start + direction * (length - 1));
    const growth = performance.now() - started > SLOW_MS ? 0.5 : 2;
    this.#lengths.set(key, Math.min(Math.ceil(growth * Math.abs(piece.reached - start)) + 8, MAX_BLOCKS));
    return piece;
  }
}
