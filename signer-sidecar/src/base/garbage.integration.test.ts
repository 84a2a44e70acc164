import { run } from '@quorum-operator/common/test/programs/process.ts';
import { expect, test } from 'vitest';

/** Runs `program` with early collection and the image's heap limit, and returns the number that it prints. */
async function runWithCollection(program: string): Promise<number> {
  const module = (name: string) => JSON.stringify(new URL(name, import.meta.url).href);
  const source = `
    import { Readable } from 'node:stream';
    import { getHeapStatistics } from 'node:v8';
    import { collect } from ${module('./body.ts')};
    import { enableEarlyCollection, noteLargeMessage } from ${module('./garbage.ts')};
    import { Spool } from ${module('./spool.ts')};
    const MIB = 2 ** 20;
    enableEarlyCollection();
    ${program}`;
  const { stdout } = await run(process.execPath, ['--max-old-space-size=192', '--input-type=module', '-e', source]);
  return Number(stdout);
}

/** Prints 1 if `action` collects an object while large buffers are in use, and otherwise 0. */
const collectedBy = (action: string) => `
  const inUse = Buffer.alloc(100 * MIB);
  const spool = new Spool();
  spool.add(Buffer.alloc(5 * MIB));
  const chunks = Array(5).fill(Buffer.alloc(MIB));
  noteLargeMessage(4 * MIB);
  noteLargeMessage(8 * MIB);
  const garbage = new WeakRef({});
  await new Promise(setImmediate);
  ${action};
  console.log(Number(garbage.deref() === undefined && inUse.length > 0));`;

test.each([
  ['does not collect without a large message', '', 0],
  ['collects before a large message is decoded', 'spool.take(() => "")', 1],
  [
    'collects while the rest of a refused body arrives',
    'await collect(Readable.from(chunks), Infinity, { take: () => false, release() {}, setEviction() {} }).catch(() => {})',
    1,
  ],
])('%s', async (_, action, collected) => {
  expect(await runWithCollection(collectedBy(action))).toBe(collected);
});

test('early collections do not abort a process whose heap is nearly full', async () => {
  const heapMib = await runWithCollection(`
    const inUse = [Buffer.alloc(100 * MIB, 1)];
    while (getHeapStatistics().used_heap_size < 170 * MIB) inUse.push(Array.from({ length: 10_000 }, () => ({})));
    for (let count = 0; count < 5; count++) noteLargeMessage(32 * MIB);
    console.log(inUse.length && getHeapStatistics().used_heap_size / MIB);`);
  expect(heapMib).toBeGreaterThan(0.8 * 192);
});
