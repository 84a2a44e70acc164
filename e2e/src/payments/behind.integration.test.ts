/** Invoices are paid at two gateways while the database fails over and is restored. The chain shows each once. QUORUM_SEEDS repeats a run. */
import { cpSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Payables } from './payables.ts';
import { type Rewind, Rewinds } from './rewinds.ts';
import { CHAIN, Treasury } from './treasury.ts';

const { QUORUM_NIGHTLY, QUORUM_SEEDS = '1' } = process.env;
const treasury = new Treasury();
const rewinds = new Rewinds(treasury);
let payables: Payables;
let random: (below: number) => number;

async function begin(seed: number): Promise<void> {
  const numbers = fc.sample(fc.nat(), { seed, numRuns: 100_000, unbiased: true });
  random = (below) => numbers.pop()! % below;
  payables = new Payables(treasury, (await treasury.newTokens(1))[0]!, random);
}

const restart = (...gateways: number[]) => treasury.rollOut([{ name: 'default' }], gateways);
const minedCount = () => treasury.chain.getTransactionCount(treasury.account);

/** Takes a copy, pays invoices, and goes back to the copy, all at random moments of other payments. */
async function lose(copy: () => Promise<Rewind>, beforeRewind?: () => Promise<unknown>): Promise<void> {
  const steps = async (): Promise<void> => {
    await sleep(random(1_000));
    const rewind = await copy();
    await payables.repeat(payables.add(2 + random(6)));
    await beforeRewind?.();
    await sleep(random(500));
    await rewind();
    await sleep(random(2_000));
  };
  await payables.during(steps());
}

async function expectPaidOnce(): Promise<void> {
  expect(await payables.repeat()).toBe(true);
  const expected = payables.all.map(({ payee }) => payee);
  // A response comes before its transaction is in a block.
  await expect
    .poll(async () => (await payables.paidOnChain()).length, { timeout: 90_000 })
    .toBeGreaterThanOrEqual(expected.length);
  expect(await payables.paidOnChain()).toEqual(expected);
}

async function expectStop(): Promise<void> {
  expect(await payables.repeat([...payables.all, ...payables.add(1)])).toBe(false);
  await payables.reconcile();
}

/** Freezes a backlog on a stalled chain, and checks that the chain then mines only what a node had. */
async function freezeBacklog(meanwhile: () => Promise<unknown>): Promise<void> {
  await treasury.stall();
  await treasury.untilHalted();
  await payables.repeat(payables.add(70 + random(10)));
  const { frozen } = await payables.administer('/default/freeze', {});
  const seen = await treasury.chain.getTransactionCount(treasury.account, 'pending');
  expect(frozen.held.count).toBeGreaterThan(0);
  await payables.during(meanwhile());
  await treasury.resume();
  await expect.poll(minedCount, { timeout: 60_000 }).toBeGreaterThanOrEqual(seen);
  expect(await payables.repeat(payables.add(2))).toBe(false);
  // Three passes of the repair loop.
  await payables.during(sleep(6_000));
  expect(await payables.lastPaidNonce()).toBeLessThan(seen);
  if (random(2) === 0) await payables.administer('/default/cancel-held', {});
  await payables.administer('/default/unfreeze', {});
}

const EVENTS: Record<string, () => Promise<unknown>> = {
  'a failover that the gateways repair': () => lose(() => rewinds.standby()),
  'a failover after both gateways have restarted': () =>
    lose(
      () => rewinds.standby(),
      () => restart(0, 1),
    ).then(expectStop),
  async 'a failover after one gateway has restarted'() {
    await lose(
      () => rewinds.standby(),
      () => restart(random(2)),
    );
    if (!(await payables.repeat([...payables.all, ...payables.add(1)]))) await payables.reconcile();
  },
  'a loaded backup': () => lose(() => rewinds.backup()).then(expectStop),
  'pg_restore under running gateways': () => lose(() => rewinds.pgDump()).then(expectStop),
  'restarts of both gateways': () => payables.during(restart(0, 1)),
  'a freeze, and restarts': () => freezeBacklog(() => restart(0, 1)),
  async 'a freeze that a failover loses'() {
    await freezeBacklog(await rewinds.standby());
  },
};

describe.skipIf(postgresBinaries() === undefined || QUORUM_NIGHTLY !== '1')(
  `a database that is behind the chain, on ${CHAIN} (Postgres, QUORUM_NIGHTLY=1)`,
  { timeout: 1_200_000 },
  () => {
    beforeAll(async () => {
      await treasury.start();
      await rewinds.start();
    }, 180_000);
    afterAll(async () => {
      await treasury.stop();
      await rewinds.stop();
    });

    test.each(QUORUM_SEEDS.split(',').map(Number))('pays each invoice once, with seed %i', async (seed) => {
      await begin(seed);
      const names = Object.keys(EVENTS);
      for (const name of fc.sample(fc.shuffledSubarray(names, { minLength: names.length }), { seed, numRuns: 1 })[0]!) {
        await EVENTS[name]!()
          .then(expectPaidOnce)
          .catch((cause) => Promise.reject(new Error(`after ${name}`, { cause })));
      }
    });

    test("freezes after the embedded database's volume is restored from a snapshot", async () => {
      await begin(0);
      const [directory, snapshot] = [treasury.pki.file('embedded'), treasury.pki.file('snapshot')];
      const dump = await rewinds.dump();
      await treasury.switchDatabase({ kind: 'embedded', directory });
      await rewinds.load(dump);
      await payables.repeat(payables.add(1));
      // The database runs in this process, and writes nothing during a synchronous copy.
      cpSync(directory, snapshot, { recursive: true });
      await payables.repeat(payables.add(8));

      await treasury.switchDatabase({ kind: 'embedded', directory: snapshot });
      rmSync(directory, { recursive: true });
      await expectStop();
      expect([...payables.reconciled]).toEqual(
        expect.arrayContaining(payables.all.slice(1, 9).map(({ payee }) => payee)),
      );
      await expectPaidOnce();
    });
  },
);
