/**
 * A host and two tenants pay files on GoQuorum, with four validators and two members, while the pool fills and each
 * node restarts. The chain must show every row once.
 */
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { crowd, DEFAULT_POOL, HostedNetwork } from './hosted-network.ts';

const { GOQUORUM_BIN, QUORUM_NIGHTLY, QUORUM_SEEDS = '1' } = process.env;
const NODES = [0, 1, 2, 3, 4, 5];
const VALIDATORS = 4;

/** Each round restarts one node while every organization signs a file. */
const plan = fc.record({
  order: fc.shuffledSubarray(NODES, { minLength: NODES.length }),
  /** The round in which other accounts send more than a validator's pool holds. */
  crowded: fc.constantFrom(...NODES),
  rounds: fc.array(
    fc.record({
      rows: fc.integer({ min: 150, max: 450 }),
      fullBlocks: fc.integer({ min: 3, max: 10 }),
      signal: fc.constantFrom<NodeJS.Signals>('SIGTERM', 'SIGKILL'),
    }),
    { minLength: NODES.length, maxLength: NODES.length },
  ),
});

describe.skipIf(!GOQUORUM_BIN || QUORUM_NIGHTLY !== '1' || !postgresBinaries()).each([
  ["the operator's pool", []],
  ["geth's default pool", DEFAULT_POOL],
])('four validators and two members with %s (QUORUM_NIGHTLY=1, GOQUORUM_BIN, Postgres)', (_, extraArgs) => {
  test.each(QUORUM_SEEDS.split(',').map(Number))(
    'mines every row once with seed %i',
    async (seed) => {
      const { order, crowded, rounds } = fc.sample(plan, { seed, numRuns: 1, unbiased: true })[0]!;
      const hosted = new HostedNetwork();
      onTestFinished(() => hosted.stop(), 120_000);
      const others = await crowd(110, 40);
      const { first = [], later = [] } = Object.groupBy(others, (_, at) => (at % 40 === 0 ? 'first' : 'later'));
      await hosted.start({ validators: VALIDATORS, members: NODES.length - VALIDATORS, extraArgs }, ['acme', 'globex']);
      const { network, members } = hosted;
      const total = rounds.reduce((sum, { rows }) => sum + rows, 0);
      const files = await Promise.all([hosted.host, ...hosted.tenants].map((payer) => hosted.newFile(payer, total)));

      let signed = 0;
      for (const [at, { rows, fullBlocks, signal }] of rounds.entries()) {
        const member = members[at % 2]!;
        // Without their first nonces, the others' transactions stay at the member. If six nodes checked them as they
        // arrived, a slow host would exceed GoQuorum's 30 seconds per request, and the full blocks would be over.
        if (at === crowded) await hosted.sendTo(member, later);
        await hosted.fillBlocks(fullBlocks, member);
        if (at === crowded) {
          await hosted.sendTo(member, first);
          const status = () => network.call<{ pending: string }>(member, 'txpool_status');
          await expect.poll(async () => Number((await status()).pending)).toBeGreaterThan(4_096);
        }
        const parts = files.map((file) => hosted.signFile({ ...file, rows: file.rows.slice(signed, signed + rows) }));
        await Promise.race(parts);
        await Promise.all([...parts, hosted.restart(network.nodes[order[at]!]!, signal)]);
        signed += rows;
      }
      for (const file of files) await hosted.expectPaidOnce(file, 900);
    },
    1_800_000,
  );
});
