import { toQuantity } from 'ethers';
import { expect, test } from 'vitest';
import { MemoryPool } from '../../base/memory-pool.ts';
import { MAX_RESPONSE_BYTES, ResponseBudget } from '../../base/response-budget.ts';
import type { LogAnswer } from './log-answer.ts';
import { type LogQuery, LogScanner, type LogSource, rangeCriteria } from './log-scan.ts';

const MIB = 1024 * 1024;
const HEAD = 5_000_000;
const FIRST_UNINDEXED = 4_997_120;
const textOf = (id: unknown, result: unknown): string => `${JSON.stringify({ jsonrpc: '2.0', id, result })}\n`;
const stretch = (first: number, count: number, bytes: number, step = 1): [number, number][] =>
  Array.from({ length: count }, (_, at) => [first + at * step, bytes]);

/** Models geth's costs on a clock of its own: 1 ms per MiB of logs, except for the 32 blocks that were read last. */
class ModelNode implements LogSource {
  now = 0;
  calls = 0;
  largestResponse = 0;
  longestCallMs = 0;
  latency = (): number => 1;
  cached: number[] = [];
  failingBlock = -1;
  othersWait = false;
  readonly pool = new MemoryPool({ limit: 66 * MIB, reserve: 0, share: 1 });
  readonly #scanner = new LogScanner(
    this,
    () => this.othersWait,
    () => this.now,
  );
  readonly #blocks: [number, number][];

  /** @param blocks the number of each block that has a log, and the log's size */
  constructor(blocks: [number, number][]) {
    this.#blocks = blocks;
  }

  head = async (): Promise<number> => HEAD;

  logs(from: number, to: number): object[] {
    return this.#between(from, to).map(([block, bytes]) => ({ block, data: 'x'.repeat(bytes) }));
  }

  async read(query: LogQuery, into: LogAnswer): Promise<void> {
    this.#spend(query);
    const [from, to] = [Number(query.fromBlock), Number(query.toBlock)];
    const bytes = this.#between(from, to).reduce((sum, [, size]) => sum + size, 0);
    this.largestResponse = Math.max(this.largestResponse, bytes);
    if (bytes > 100 * MIB) throw new Error('out of memory');
    const fails = from <= this.failingBlock && this.failingBlock <= to;
    const body = Buffer.from(fails ? '{"id":1,"error":{"code":-32000}}' : textOf(1, this.logs(from, to)));
    const refusal = into.meter(() => undefined).add(body.length);
    if (refusal !== undefined) throw refusal;
    into.append(body);
  }

  async dryRun(query: LogQuery, limitMs?: number): Promise<boolean> {
    expect(query.topics).toHaveLength(5);
    const isFinished = this.#spend(query, Number(query.toBlock) < FIRST_UNINDEXED ? limitMs : undefined);
    if (query.address.length === 0) this.cached = stretch(1, 32, 0).map(([block]) => block);
    return isFinished;
  }

  scan(range: object, isAbandoned?: () => boolean): Promise<string> {
    const call = { id: 'a', method: 'eth_getLogs', params: [{ address: `0x${'11'.repeat(20)}`, ...range }] };
    const scan = () => this.#scanner.scan(call, rangeCriteria(call)!, ResponseBudget.current()!, isAbandoned);
    return new ResponseBudget('alice', this.pool).run(scan);
  }

  #between(from: number, to: number): [number, number][] {
    return this.#blocks.filter(([block]) => from <= block && block <= to);
  }

  #spend({ fromBlock, toBlock }: LogQuery, limitMs = Number.POSITIVE_INFINITY): boolean {
    this.calls += 1;
    let elapsed = this.latency();
    for (const [block, bytes] of this.#between(Number(fromBlock), Number(toBlock))) {
      if (elapsed > limitMs || this.cached.includes(block)) continue;
      elapsed += bytes / MIB;
      this.cached = [...this.cached.slice(-31), block];
    }
    this.now += elapsed;
    this.longestCallMs = Math.max(this.longestCallMs, elapsed);
    return elapsed <= limitMs;
  }
}

const sparse = (): ModelNode => new ModelNode(stretch(0, 501, 10, 10_000));

test.each<[object, number, number]>([
  [{ fromBlock: 'earliest' }, 0, HEAD],
  [{}, HEAD, HEAD],
  [{ fromBlock: '0x2710', toBlock: '0x4e20' }, 10_000, 20_000],
  [{ fromBlock: '0x2711', toBlock: '0x4e1f' }, 1, 0],
  [{ fromBlock: '0x2710', toBlock: '0x2710' }, 10_000, 10_000],
  [{ toBlock: toQuantity(HEAD) }, HEAD, HEAD],
  [{ fromBlock: toQuantity(HEAD + 1) }, 1, 0],
  [{ fromBlock: '0x2710', toBlock: '0x0' }, 1, 0],
  [{ fromBlock: 'latest', 'FROMBLOC\u212a': '0X1', blockHash: null }, 1, HEAD],
])('answers %j with the text of a single call, in fewer than 200 calls', async (range, from, to) => {
  const node = sparse();
  const text = await node.scan(range);
  expect(text).toBe(textOf('a', node.logs(from, to)));
  expect(node.pool.bytes).toBe(text.length);
  expect(node.calls).toBeLessThan(200);
});

test.each([
  [{ fromBlock: '0x1', toBlock: '0x7fffffffffffffff' }, 'block_not_reached'],
  [{ fromBlock: toQuantity(HEAD + 9), toBlock: toQuantity(HEAD + 9) }, 'block_not_reached'],
  [{ toBlock: '0x2710' }, 'invalid_params'],
])('refuses %j with %s', async (range, reason) => {
  expect(JSON.parse(await sparse().scan(range))).toMatchObject({ id: 'a', error: { data: { reason } } });
});

test('waits for the last block of a range if the node is about to get it', async () => {
  const node = sparse();
  const heads = [HEAD - 2, HEAD - 1, HEAD];
  node.head = async () => heads.shift()!;
  const { result } = JSON.parse(await node.scan({ fromBlock: toQuantity(HEAD - 2), toBlock: toQuantity(HEAD) }));
  expect(result).toEqual([{ block: HEAD, data: 'x'.repeat(10) }]);
});

test.each<[string, (calls: number) => number]>([
  ['every call takes 100 ms', () => 100],
  ['calls slow down after the start', (calls) => (calls < 40 ? 1 : 25)],
  ['every fifth call is delayed', (calls) => (calls % 5 === 0 ? 80 : 1)],
])('finishes a sparse query when %s', async (_, latency) => {
  const node = sparse();
  node.latency = () => latency(node.calls);
  expect(JSON.parse(await node.scan({ fromBlock: '0x0' })).result).toHaveLength(501);
});

test.each([
  ['after millions of empty blocks', 3_000_000, 2_000],
  ['that is not indexed', HEAD - 1_000, 1_000],
  ["in geth's cache", 3_000_000, 30],
  ['at the start of the chain', 6, 27],
])('stops in a dense stretch %s, and names a range that fits', async (_, first, count) => {
  const node = new ModelNode(stretch(first, count, 12 * MIB));
  node.cached = stretch(first, 32, 0).map(([block]) => block);
  const { data } = await node.scan({ fromBlock: '0x0' }).catch((error) => error);
  expect(data).toMatchObject({ reason: 'answer_too_large', range: { fromBlock: '0x0' } });
  expect([first, first + 1]).toContain(Number(data.range.toBlock));
  expect(node.largestResponse).toBeLessThanOrEqual(24 * MIB);
  expect(node.longestCallMs).toBeLessThan(2_000);
  expect(node.pool.bytes).toBe(0);
});

test('serves an answer of exactly the limit, and refuses one more byte', async () => {
  const nodeWith = (bytes: number) => new ModelNode([...stretch(1, 20, 0), [21, bytes]]);
  const room = MAX_RESPONSE_BYTES - textOf('a', nodeWith(0).logs(0, 21)).length;
  expect((await nodeWith(room).scan({ fromBlock: '0x0' })).length).toBe(MAX_RESPONSE_BYTES);
  await expect(nodeWith(room + 1).scan({ fromBlock: '0x0' })).rejects.toMatchObject({
    data: { range: { toBlock: toQuantity(20) } },
  });
});

test('names no range when the first block is too large', async () => {
  const { data } = await new ModelNode([[7, 33 * MIB]]).scan({ fromBlock: '0x7' }).catch((error) => error);
  expect([data.reason, data.range]).toEqual(['answer_too_large', undefined]);
});

test("returns the node's error for a piece instead of a partial result", async () => {
  const node = sparse();
  node.failingBlock = 50_000;
  expect(JSON.parse(await node.scan({ fromBlock: '0x0' }))).toEqual({
    jsonrpc: '2.0',
    id: 'a',
    error: { code: -32000 },
  });
  expect(node.pool.bytes).toBe(0);
});

test('runs for more than a minute only while no other query waits', async () => {
  const node = sparse();
  node.latency = () => 7_000;
  const criteria = { fromBlock: '0x0', toBlock: '0x14' };
  expect(JSON.parse(await node.scan(criteria))).toHaveProperty('result');
  expect(node.now).toBeGreaterThan(120_000);
  node.othersWait = true;
  await expect(node.scan(criteria)).rejects.toMatchObject({ data: { reason: 'node_busy' } });
});

test('at the deadline, names the blocks that were read in 30 s', async () => {
  const node = sparse();
  node.latency = () => 7_000;
  await expect(node.scan({ fromBlock: '0x0' })).rejects.toMatchObject({
    data: { reason: 'node_busy', range: { fromBlock: '0x0', toBlock: '0x3' } },
  });
});

test('stops calling the node when the client has left', async () => {
  const node = sparse();
  await expect(node.scan({ fromBlock: '0x0' }, () => node.calls === 5)).rejects.toMatchObject({
    data: { reason: 'node_busy' },
  });
  expect([node.calls, node.pool.bytes]).toEqual([5, 0]);
});

test('evicts the newest of concurrent scans when memory is short, and completes the others', async () => {
  const node = new ModelNode(stretch(100, 24, MIB));
  const outcome = () =>
    node.scan({ fromBlock: '0x0' }).then(
      (text) => JSON.parse(text).result.length,
      (error) => error.data.reason,
    );
  expect(await Promise.all([outcome(), outcome(), outcome()])).toEqual([24, 24, 'memory_exhausted']);
});

test.each<[unknown[]]>([
  [[{ blockHash: `0x${'00'.repeat(32)}` }]],
  [[{ fromBlock: '0x00' }]],
  [[{ fromBlock: '0x0', toBlock: '0x8000000000000000' }]],
  [[{ fromBlock: '0x0', address: '0x1' }]],
  [[{ fromBlock: '0x0' }, 1]],
])('leaves %j, which is invalid or has a block hash, to the node', (params) => {
  expect(rangeCriteria({ method: 'eth_getLogs', params })).toBeUndefined();
});
