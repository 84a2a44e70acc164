/**
 * Sends the largest, deepest and most repetitive bodies of every REST route, and of JSON-RPC, to a gateway process with
 * the heap of its image. Each must be answered or clearly refused. With `--silent=false`, the test prints the longest
 * blocks of the event loop, in CPU time.
 */
import { randomInt } from 'node:crypto';
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { BlockProbe } from '@quorum-operator/tools/bench/large-inputs/block-probe.ts';
import type { LargeInput } from '@quorum-operator/tools/bench/large-inputs/input.ts';
import { largeInputs } from '@quorum-operator/tools/bench/large-inputs/inputs.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { declareTargets, type Targets } from './large-input-targets.ts';
import { CHAIN, Treasury } from './treasury.ts';

const IS_NIGHTLY = process.env.QUORUM_NIGHTLY === '1';
const SEEDS =
  process.env.QUORUM_SEEDS?.split(',').map(Number) ?? (IS_NIGHTLY ? [0, 1, 2].map(() => randomInt(1e6)) : [1]);
const SCOPES =
  'rpc://*_* rpc://eth_sign rpc://personal_sign rpc://eth_signTypedData_v4 signer:admin ledger:admin reports:sign';
const UNREACHED_OR_UNCLEAR = /^(unclear|missing_scope|not_found|account_frozen)/;
const MAX_BODY_BYTES = 5 * 2 ** 20;
const MAX_REFUSAL_LENGTH = 100_000;

/** Returns `answered`, or the reason of a clear refusal, or what is wrong with the response. */
function outcomeOf({ status, body, text }: Reply): string {
  const error = [body].flat().find((each) => each?.error)?.error;
  if (status < 300 && error === undefined) return 'answered';
  // A node's own error has no reason.
  const { reason = error && 'node', action = error?.message } = error ? (error.data ?? {}) : (body ?? {});
  if (status >= 500 || reason === 'internal' || !reason || !action) return `unclear: ${status} ${text.slice(0, 300)}`;
  // anvil's errors quote the whole input.
  if (reason === 'node' && CHAIN === 'anvil') return reason;
  return text.length > MAX_REFUSAL_LENGTH ? `unclear: ${reason} in ${text.length} characters` : reason;
}

async function start(probe: BlockProbe): Promise<{ treasury: Treasury; token: string; targets: Targets }> {
  const treasury = new Treasury();
  treasury.spawns = true;
  treasury.signsReports = true;
  vi.stubEnv('BENCH_NODE_FLAGS', [process.env.BENCH_NODE_FLAGS, ...probe.nodeFlags].join(' '));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await treasury.stop();
    probe.remove();
  }, 60_000);
  await treasury.start();
  const [token] = (await treasury.newTokens(1, 10n ** 30n)) as [string];
  return { treasury, token, targets: await declareTargets(treasury, token) };
}

async function send(treasury: Treasury, path: string, { body }: LargeInput): Promise<string> {
  const text = JSON.stringify(body());
  const user = path.endsWith('/withdraw') ? 'alice' : 'adele';
  try {
    return outcomeOf(await treasury.call(user, path, text, { scopes: SCOPES, roles: ['approver'] }));
  } catch (error) {
    // The gateway closes the connection if it refuses a large body unread.
    const isUnread = Buffer.byteLength(text) > MAX_BODY_BYTES;
    const isCut = /EPIPE|ECONNRESET/.test(String((error as { code?: string }).code));
    return isUnread && isCut ? 'unread' : `unclear: ${String(error).slice(0, 300)}`;
  }
}

test.skipIf(!postgresBinaries()).each(SEEDS)(
  `answers or clearly refuses the largest input of every route, seed %i, on ${CHAIN} (Postgres)`,
  { timeout: 900_000 },
  async (seed) => {
    const probe = new BlockProbe();
    const { treasury, token, targets } = await start(probe);
    const faults: string[] = [];
    const blocks: { ms: number; name: string }[] = [];
    for (const input of largeInputs({ account: treasury.account, token }, seed, IS_NIGHTLY ? 15 : 2)) {
      const path = await targets.pathOf(input.route);
      probe.longest();
      const outcome = await send(treasury, path, input);
      const name = `${input.route} ${input.name}: ${outcome}`;
      if (UNREACHED_OR_UNCLEAR.test(outcome) || outcome !== (input.expected ?? outcome)) faults.push(name);
      const next = await treasury.rpc('adele', 'eth_chainId', []).catch(() => undefined);
      expect(next?.result, `the request after ${name}`).toBeDefined();
      blocks.push({ ms: probe.longest(), name });
      await targets.restore(input.route);
    }
    const worst = blocks.sort((one, other) => other.ms - one.ms).slice(0, 10);
    console.log(
      `The longest blocks of ${blocks.length} requests:\n${worst.map(({ ms, name }) => `${ms} ms ${name}`).join('\n')}`,
    );
    expect(faults).toEqual([]);
  },
);
