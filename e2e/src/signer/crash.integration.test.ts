/**
 * Kills a signer at random steps. Every accepted request must be mined exactly once, and every signature must have an
 * audit entry.
 */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHAIN_ID, callRpc, TestNetwork, type TestNode } from '../../fixtures/quorum/test-network.ts';
import { LocalTessera } from '../goquorum/local-tessera.ts';
import type { CrashConfig, CrashRequest, CrashResponse } from './crash-child.ts';

const child = fileURLToPath(new URL('./crash-child.ts', import.meta.url));
/** Differs per run. The suite's title shows it, for reproducing a failure. */
const SEED = Number(process.env.CRASH_SEED ?? Date.now() % 1_000_000);
const REQUESTS = 60;
const CRASHES = 14;
const AT_ONCE = 6;
const receiver = `0x${'ee'.repeat(20)}`;

/** mulberry32, a small seeded PRNG. */
function generator(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };
}

describe.skipIf(postgresBinaries() === undefined)(
  `a signer that is killed at random steps (CRASH_SEED=${SEED})`,
  () => {
    const hsm = new MemoryHsm(SEED);
    const random = generator(SEED);
    const directory = mkdtempSync(join(tmpdir(), 'quorum-crash-'));
    const signed = join(directory, 'signed');
    let postgres: TestPostgres;
    let tessera: LocalTessera;
    let network: TestNetwork;
    let node: TestNode;
    let store: PostgresStore;

    beforeAll(async () => {
      [postgres, tessera, network] = await Promise.all([
        TestPostgres.start(),
        LocalTessera.start(),
        TestNetwork.create(1, 1),
      ]);
      const [validator, member] = network.nodes as [TestNode, TestNode];
      node = member;
      for (const each of network.nodes) await network.init(each);
      await network.start(validator);
      await network.start(member, [...tessera.gethFlags, '--ptm.timeout', '5', '--ptm.dialtimeout', '2']);
      store = new PostgresStore(postgres.config, pino({ level: 'silent' }));
      await store.whenReady();
    });

    afterAll(async () => {
      await store?.close();
      await network?.destroy();
      tessera?.remove();
      rmSync(directory, { recursive: true, force: true });
      await postgres?.stop();
    });

    const marker = (index: number) => `0x${(0xa0_0000 + index).toString(16).padStart(64, '0')}`;
    const isPrivate = (index: number) => index % 3 === 2;
    const request = (index: number): CrashRequest => ({
      key: `request-${index}`,
      transaction: {
        from: hsm.account.address,
        to: receiver,
        gas: '0x186a0',
        ...(isPrivate(index) ? { input: marker(index), privateFor: [] } : { data: marker(index) }),
      },
    });

    async function start(steps?: number): Promise<ChildProcess> {
      const config: CrashConfig = {
        seed: SEED,
        ...(steps === undefined ? {} : { steps }),
        database: postgres.config,
        node: `http://127.0.0.1:${node.running!.ports.http}`,
        tessera: { name: tessera.name, url: tessera.url, tls: tessera.tls },
        chainId: CHAIN_ID,
        signed,
      };
      const started = fork(child, [JSON.stringify(config)], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
      started.setMaxListeners(0);
      await Promise.race([
        new Promise((resolve) =>
          started.on('message', (response: CrashResponse) => 'ready' in response && resolve(true)),
        ),
        once(started, 'exit'),
      ]);
      return started;
    }

    /** Sends all unanswered requests, until each has a response or the process has died. */
    async function work(sidecar: ChildProcess, hashesByKey: Map<string, Set<string>>): Promise<void> {
      const open = [...Array(REQUESTS).keys()].map(request).filter(({ key }) => !hashesByKey.has(key));
      const ended = once(sidecar, 'exit').then(() => 'ended' as const);
      const one = async (pending: CrashRequest) => {
        const responded = new Promise<'answered'>((resolve) => {
          const listen = (response: CrashResponse) => {
            if (!('key' in response) || response.key !== pending.key) return;
            sidecar.off('message', listen);
            if ('hash' in response)
              hashesByKey.set(pending.key, (hashesByKey.get(pending.key) ?? new Set()).add(response.hash));
            resolve('answered');
          };
          sidecar.on('message', listen);
        });
        if (sidecar.exitCode !== null || sidecar.signalCode !== null || !sidecar.connected) return;
        sidecar.send(pending, () => undefined);
        await Promise.race([responded, ended]);
      };
      const worker = async () => {
        for (let next = open.shift(); next !== undefined; next = open.shift()) await one(next);
      };
      await Promise.all(Array.from({ length: AT_ONCE }, worker));
    }

    test('mines every accepted public and private request exactly once', async () => {
      const hashesByKey = new Map<string, Set<string>>();
      let crashes = 0;
      let died = 0;
      while (hashesByKey.size < REQUESTS || crashes < CRASHES) {
        // Once all requests are answered, only the repair loop takes steps, about a dozen per second.
        const longest = hashesByKey.size < REQUESTS ? 400 : 40;
        const sidecar = await start(crashes < CRASHES ? 1 + Math.floor(random() ** 2 * longest) : undefined);
        await work(sidecar, hashesByKey);
        if (crashes < CRASHES && sidecar.exitCode === null && sidecar.signalCode === null) {
          // All requests are answered. Let the repair loop use up the remaining steps.
          await Promise.race([once(sidecar, 'exit'), new Promise((resolve) => setTimeout(resolve, 15_000).unref())]);
        }
        if (sidecar.signalCode === 'SIGKILL') died += 1;
        sidecar.kill('SIGKILL');
        if (sidecar.exitCode === null && sidecar.signalCode === null) await once(sidecar, 'exit');
        crashes += 1;
      }
      expect(died).toBeGreaterThanOrEqual(CRASHES / 2);
      const last = await start();
      const mined = async () => {
        const [row] = await store.query<{ open: string; mined: string }>(
          `SELECT count(*) FILTER (WHERE status IN ('signed', 'sent')) AS open,
           count(*) FILTER (WHERE status = 'mined' AND purpose = 'request') AS mined FROM transactions`,
        );
        return Number(row!.open) === 0 && Number(row!.mined) >= REQUESTS;
      };
      await expect.poll(mined, { timeout: 90_000, interval: 300 }).toBe(true);
      last.kill('SIGKILL');

      const onChain = await transactionsOnChain();
      for (let index = 0; index < REQUESTS; index += 1) {
        const recorded = hashesByKey.get(`request-${index}`)!;
        expect([index, recorded.size]).toEqual([index, 1]);
        const found = onChain.filter(({ payload }) => payload === marker(index));
        const rows = await store.query('SELECT nonce, status, error FROM transactions WHERE hash = ANY($1::text[])', [
          found.map(({ hash }) => hash),
        ]);
        expect([index, found.map(({ hash }) => hash)], JSON.stringify(rows)).toEqual([index, [...recorded]]);
      }
      const nonces = onChain.map(({ nonce }) => nonce).sort((a, b) => a - b);
      expect(nonces).toEqual(nonces.map((_, index) => index));
      const fillers = await store.query("SELECT id FROM transactions WHERE purpose = 'filler' AND status = 'mined'");
      expect(onChain).toHaveLength(REQUESTS + fillers.length);

      const entries = await store.query<{ entry: string }>('SELECT entry FROM audit');
      const recorded = new Set(entries.map(({ entry }) => JSON.parse(entry).digest));
      const digests = readFileSync(signed, 'utf8').trim().split('\n');
      expect(digests.length).toBeGreaterThanOrEqual(REQUESTS);
      expect(digests.filter((digest) => !recorded.has(digest))).toEqual([]);
    }, 240_000);

    /** The account's mined transactions, with private payloads resolved as a party sees them. */
    async function transactionsOnChain(): Promise<{ hash: string; nonce: number; payload: string }[]> {
      const head = Number((await callRpc<string>(node, 'eth_blockNumber')).result);
      const found: { hash: string; nonce: number; payload: string }[] = [];
      for (let number = 0; number <= head; number += 1) {
        const { result } = await callRpc<{ transactions: Record<string, string>[] }>(node, 'eth_getBlockByNumber', [
          hex(number),
          true,
        ]);
        for (const { hash, nonce, from, input, v } of result!.transactions) {
          if (from!.toLowerCase() !== hsm.account.address) continue;
          const plain =
            v === '0x25' || v === '0x26'
              ? (await callRpc<string>(node, 'eth_getQuorumPayload', [input])).result
              : input;
          found.push({ hash: hash!, nonce: Number(nonce), payload: plain! });
        }
      }
      return found;
    }
  },
);
