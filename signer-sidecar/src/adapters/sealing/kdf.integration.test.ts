import { pbkdf2Sync, randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { constants, getPriority } from 'node:os';
import { afterEach, expect, it } from 'vitest';
import { ITERATIONS, type KdfOptions, KdfThread, newSalt } from './kdf.ts';

let thread: KdfThread | undefined;
afterEach(() => thread?.stop());

function start(options: KdfOptions = {}): KdfThread {
  thread = new KdfThread((error) => {
    throw error;
  }, options);
  return thread;
}

it('matches the PBKDF2-HMAC-SHA256 test vector of RFC 7914, section 11', async () => {
  const derived = await start().derive('Password', Buffer.from('NaCl'), 80_000);
  expect(derived.toString('hex')).toBe('4ddcd8f60b98be21830cee5ef22701f9641a4418d04c0414aeff08876b34ab56');
});

it('derives the same key from composed and decomposed Unicode', async () => {
  const salt = randomBytes(16);
  const composed = await start().derive('caf\u00e9', salt, 10);
  expect(await thread!.derive('cafe\u0301', salt, 10)).toEqual(composed);
  expect(composed).toEqual(pbkdf2Sync('caf\u00e9', salt, 10, 32, 'sha256'));
});

it("matches Node's pbkdf2 for any password length", async () => {
  const kdf = start();
  const salt = randomBytes(16);
  for (const length of [1, 63, 64, 65, 200]) {
    const password = 'p'.repeat(length);
    for (const iterations of [1, 2, 3_000]) {
      expect(await kdf.derive(password, salt, iterations)).toEqual(
        pbkdf2Sync(password, salt, iterations, 32, 'sha256'),
      );
    }
  }
});

it("uses OWASP's iteration count and random 16-byte salts", () => {
  expect(ITERATIONS).toBeGreaterThanOrEqual(600_000);
  expect(Buffer.from(newSalt(), 'base64')).toHaveLength(16);
  expect(newSalt()).not.toBe(newSalt());
});

it('refuses immediately when the queue is full, and recovers afterwards', async () => {
  const kdf = start({ queue: 4 });
  const salt = randomBytes(16);
  const waiting = Array.from({ length: 4 }, () => kdf.derive('x', salt, 50_000));
  let derived = 0;
  for (const one of waiting) void one.then(() => derived++);
  await expect(kdf.derive('x', salt, 1)).rejects.toMatchObject({ code: 'KDF_BUSY' });
  expect(derived).toBe(0);
  await Promise.all(waiting);
  expect(await kdf.derive('x', salt, 1)).toHaveLength(32);
});

it('refuses an invalid or excessive iteration count', async () => {
  for (const iterations of [0, -1, 1.5, Number.NaN, 1e9]) {
    await expect(start().derive('x', Buffer.alloc(16), iterations)).rejects.toMatchObject({ code: 'TAMPERED' });
    await thread!.stop();
  }
});

it.runIf(process.platform === 'linux')('ends an idle thread, and starts another for the next password', async () => {
  const threads = () => readdirSync('/proc/self/task').length;
  const kdf = start({ idleMs: 50 });
  const salt = randomBytes(16);
  const first = await kdf.derive('x', salt, 10);
  const running = threads();
  await expect.poll(threads).toBeLessThan(running);
  expect(await kdf.derive('x', salt, 10)).toEqual(first);
});

it('does not block the event loop', async () => {
  const kdf = start();
  await kdf.derive('x', randomBytes(16), 1); // waits for the thread to start
  const before = performance.eventLoopUtilization();
  await kdf.derive('x', randomBytes(16), 2_000_000);
  // Measure utilization, because a wall clock would also count a pause of the whole process.
  const { idle, active } = performance.eventLoopUtilization(before);
  expect(idle).toBeGreaterThan(active);
});

it('concurrent derivations each get their own key', async () => {
  const kdf = start();
  const salt = randomBytes(16);
  const derived = await Promise.all(['a', 'b', 'c', 'd'].map((password) => kdf.derive(password, salt, 2_000)));
  for (const [at, password] of ['a', 'b', 'c', 'd'].entries()) {
    expect(derived[at]).toEqual(pbkdf2Sync(password, salt, 2_000, 32, 'sha256'));
  }
  expect(await kdf.derive('e', salt, 10)).toEqual(pbkdf2Sync('e', salt, 10, 32, 'sha256'));
});

it.runIf(process.platform === 'linux')('lowers the priority of its own thread only', async () => {
  const before = getPriority();
  await start().derive('x', randomBytes(16), 10);
  const priorities = readdirSync('/proc/self/task').map((task) => getPriority(Number(task)));
  expect(Math.max(...priorities)).toBeGreaterThanOrEqual(constants.priority.PRIORITY_BELOW_NORMAL);
  expect(getPriority()).toBe(before);
});
