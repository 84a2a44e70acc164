/** Advances all scans by one bounded piece at a time. */
import { type ChainClient, getHead, getHeader } from '../../adapters/geth/chain.ts';
import { readLineage } from '../accounts/lineages.ts';
import { publishEvents } from '../events/rows.ts';
import { pauseAt } from '../ledger/size-limit.ts';
import { attribute } from './attribute.ts';
import { combine, quotaOf, roomAt } from './combining.ts';
import { compareBalance } from './compare.ts';
import { isUnauthorized, recordOf } from './entries.ts';
import { entryBytes, lastPosting, postingsToReview, reviewLimit } from './entry-rows.ts';
import type { StatementContext } from './holdings.ts';
import { atNode, emptyPiece, FEW_BLOCKS, heldAt, isLost, type Piece, type PieceRequest, readPiece } from './read.ts';
import { type AttributedProgress, activeScans, rewindScan, storeProgress } from './rows.ts';
import {
  type BlockId,
  blockIdOf,
  extendBackwards,
  extendForwards,
  type Holding,
  isSameHolding,
  NATIVE,
  type Progress,
  type Scan,
} from './scan.ts';

const MAX_BLOCKS = 16_384;
/** The root of a trie without entries. */
const EMPTY_ROOT = '0x56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421';
const SLOW_MS = 2_000;
/** A balance without new entries is compared with the chain's in the first pass after this time, so every 10 seconds. */
const CHECK_MS = 9_000;

/** @param isEmpty whether the blocks after the scans are known to have no transactions */
type Step = (node: ChainClient, scans: Scan[], head: BlockId, isEmpty: boolean) => Promise<boolean>;

const isReviewed = ({ range }: Scan): boolean => range.reviewed === range.to.block;

const ownOf = <Item extends Holding>(scan: Scan, items: readonly Item[]): Item[] =>
  items.filter((each) => isSameHolding(each, scan));

export class Scanner {
  readonly #context: StatementContext;
  readonly #maxBytes: number;
  /** The length of the next piece, by pass and first holding. */
  readonly #lengths = new Map<string, number>();
  #checkedAt = -Infinity;
  #turn = 0;

  constructor(context: StatementContext, maxBytes: number) {
    this.#context = context;
    this.#maxBytes = maxBytes;
  }

  /** Returns the active scans, unless `review` or `backwards` has work. */
  async completeScans(): Promise<Scan[] | undefined> {
    const scans = await activeScans(this.#context.store);
    return scans.every((scan) => isReviewed(scan) && scan.range.from.block === 0) ? scans : undefined;
  }

  /**
   * Reads new blocks for every scan, whatever the size of the table. Returns whether more are ready.
   * @param active saves reading the scans again
   */
  async forwards(active?: Scan[]): Promise<boolean> {
    const isDue = performance.now() - this.#checkedAt > CHECK_MS;
    if (isDue) this.#checkedAt = performance.now();
    const groups = await this.#groups(({ range }) => range.to.blockHash, active);
    return this.#runAll(groups, (...step) => this.#advance(...step, isDue));
  }

  /**
   * Reads earlier allowances for a new scan, and attributes the postings that were stored without them.
   * Returns whether there was a piece.
   */
  async review(): Promise<boolean> {
    const groups = await this.#groups((scan) => !isReviewed(scan) && scan.address + scan.token);
    return this.#runAll(groups, (node, [scan], head) => this.#review(node, scan!, head));
  }

  /** Reads one piece of history, for each group of scans in turn. Returns whether there was one. */
  async backwards(): Promise<boolean> {
    // The coin needs every block, and would slow the tokens down.
    const groups = await this.#groups(
      (scan) => isReviewed(scan) && scan.range.from.block > 0 && `${scan.range.from.block}/${scan.token === NATIVE}`,
    );
    if (groups.length === 0) return false;
    if (pauseAt(await entryBytes(this.#context.store), this.#maxBytes) !== 'none')
      throw new Error('the statements have reached their size limit. Raise spec.ledger.maxSize, or enlarge the volume');
    return this.#run(groups[this.#turn++ % groups.length]!, (node, scans, head) => this.#backfill(node, scans, head));
  }

  /** Groups the scans that can share their reads, and leaves out those without a key. */
  async #groups(keyOf: (scan: Scan) => string | false, active?: Scan[]): Promise<Scan[][]> {
    const scans = (active ?? (await activeScans(this.#context.store))).filter(keyOf);
    return [...Map.groupBy(scans, (scan) => `${scan.tessera}/${keyOf(scan)}`).values()];
  }

  /** Throws a group's failure only once the others have caught up. */
  async #runAll(groups: Scan[][], step: Step): Promise<boolean> {
    const failures: unknown[] = [];
    let more = false;
    for (const scans of groups)
      more = (await this.#run(scans, step).catch((error: unknown) => void failures.push(error))) || more;
    if (failures.length > 0 && !more) throw failures[0];
    return more;
  }

  #run(scans: Scan[], step: Step): Promise<boolean> {
    return atNode(this.#context, scans[0]!.tessera, async (node) => {
      const header = await (node.recentHead?.() ?? getHead(node));
      const head = blockIdOf(header);
      const { to } = scans[0]!.range;
      const isNext = header.parentHash === to.blockHash;
      if (!isNext && (await isLost(node, head, to))) return this.#rewind(scans[0]!);
      return (
        head.block >= to.block &&
        step(node, scans, head, head.block === to.block || (isNext && header.transactionsRoot === EMPTY_ROOT))
      );
    });
  }

  /** Goes back by one block with postings. The next step finds out whether that block is lost too. */
  async #rewind(scan: Scan): Promise<boolean> {
    const { store } = this.#context;
    await rewindScan(store, scan, await lastPosting(store, scan, scan.range.to.block - 1));
    return true;
  }

  async #advance(node: ChainClient, scans: Scan[], head: BlockId, isEmpty: boolean, isDue: boolean): Promise<boolean> {
    const { store } = this.#context;
    const { block } = scans[0]!.range.to;
    if (block === head.block && !isDue) return false;
    const request = { scans, start: block + 1, end: head.block, head: head.block };
    const piece = isEmpty ? emptyPiece(head.block) : await this.#read(node, 'forwards', request);
    const { reached, isWhole, nonces } = piece;
    const end = reached === head.block ? head : blockIdOf(await getHeader(node, reached));
    const progress: AttributedProgress[] = [];
    for (const scan of scans) {
      const postings = ownOf(scan, piece.postings);
      const approvals = isReviewed(scan) ? ownOf(scan, piece.approvals) : undefined;
      const authorizations = await attribute({ store, node }, scan, postings, approvals);
      const checks =
        (isDue || !isWhole || postings.length > 0 || nonces.has(scan.address)) && scan.range.checked < reached;
      const compared = checks ? await compareBalance({ store, node }, scan, postings, end) : undefined;
      progress.push({
        ...(await this.#limit(extendForwards(scan, { postings, isWhole }, end, compared))),
        authorizations,
      });
    }
    await storeProgress(store, progress, head.block);
    if (progress.some(({ postings }) => postings.length > 0)) await publishEvents(store);
    return reached < head.block;
  }

  async #review(node: ChainClient, scan: Scan, head: BlockId): Promise<boolean> {
    const { store } = this.#context;
    const { reviewed = 0, to } = scan.range;
    const end = Math.min(to.block, await reviewLimit(store, scan, reviewed));
    const request = { scans: [scan], start: reviewed + 1, end, head: head.block };
    const { reached, approvals } =
      scan.token === NATIVE || end <= reviewed ? emptyPiece(end) : await this.#read(node, 'review', request);
    const stored = await postingsToReview(store, scan, reviewed, reached);
    const authorizations = await attribute({ store, node }, scan, stored, approvals);
    const postings = stored.filter(
      (each) => each.unrelated || each.authorizedBy || each.alertedAt || isUnauthorized(each),
    );
    await storeProgress(
      store,
      [{ scan, range: { ...scan.range, reviewed: reached }, postings, authorizations }],
      'review',
    );
    return true;
  }

  async #backfill(node: ChainClient, scans: Scan[], head: BlockId): Promise<boolean> {
    const { store } = this.#context;
    const piece = await this.#read(node, 'backwards', {
      scans,
      start: scans[0]!.range.from.block,
      end: 1,
      head: head.block,
    });
    const next = blockIdOf(await getHeader(node, 1));
    const progress: AttributedProgress[] = [];
    for (const scan of scans) {
      const postings = ownOf(scan, piece.postings);
      const authorizations = await attribute({ store, node }, scan, postings, []);
      // Every node keeps the state of the genesis.
      const balance = (await heldAt(node, scan, 0)) ?? 0n;
      const start = { block: piece.reached - 1, nonce: piece.nonces.get(scan.address) };
      progress.push({
        ...(await this.#limit(extendBackwards(scan, postings, start, { balance, next }))),
        authorizations,
      });
    }
    await storeProgress(store, progress, 'history');
    return true;
  }

  /** Applies the quotas of combining.ts to each block. */
  async #limit(progress: Progress): Promise<Progress> {
    const { store, units } = this.#context;
    const { scan, postings } = progress;
    if (postings.every(recordOf)) return progress;
    const room = roomAt(await entryBytes(store), this.#maxBytes);
    const keys = await readLineage(store, scan.address);
    const unit = await units.read(scan.token || undefined);
    for (const posting of postings) posting.quota = quotaOf(posting, room, keys, unit?.decimals);
    return { ...progress, postings: [...Map.groupBy(postings, ({ block }) => block).values()].flatMap(combine) };
  }

  /** Doubles the length of a piece that was read quickly, and shortens it after a failure. */
  async #read(
    node: ChainClient,
    pass: 'forwards' | 'backwards' | 'review',
    request: Omit<PieceRequest, 'onlyApprovals'>,
  ): Promise<Piece> {
    const { scans, start } = request;
    const key = `${pass}/${scans[0]!.address}/${scans[0]!.token}`;
    const length = Math.min(this.#lengths.get(key) ?? 64, Math.abs(request.end - start) + 1);
    this.#lengths.set(key, Math.ceil(length / 8));
    const started = performance.now();
    const end = start + Math.sign(request.end - start) * (length - 1);
    const piece = await readPiece(node, { ...request, end, onlyApprovals: pass === 'review' });
    const growth = performance.now() - started > SLOW_MS ? 0.5 : 2;
    this.#lengths.set(key, Math.min(Math.floor(growth * Math.abs(piece.reached - start)) + FEW_BLOCKS, MAX_BLOCKS));
    return piece;
  }
}
