/** `kubectl quorum query`, the SQL views and LogQL over the shipped lines must agree on a known load. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { query } from '@quorum-operator/cli/query/command.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import {
  LEDGER_QUERIES,
  type LedgerQueryName,
  type LedgerQueryResult,
} from '@quorum-operator/common/contracts/ledger-queries.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { type Network, sendKnownLoad } from '@quorum-operator/signer-sidecar/test/ledger/known-load-fixture.ts';
import { silent } from '@quorum-operator/signer-sidecar/test/ledger/ledger-fixture.ts';
import { SealedChain } from '@quorum-operator/signer-sidecar/test/ledger/sealed-chain-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { type LogqlResult, logql } from '../../fixtures/logql/logql.ts';

const binary = process.env.GOQUORUM_BIN;
const networks = {
  'real GoQuorum (GOQUORUM_BIN)': () => LocalNetwork.start(binary as string, { validators: 4, members: 1 }),
  'a stand-in that seals as QBFT does': () =>
    SealedChain.start({ validators: 4, members: 1, periodMs: 1_000, requestTimeoutMs: 2_000 }),
};

describe.each(Object.entries(networks))('%s: ledger queries on a known load', (name, start) => {
  const isReal = name.startsWith('real');
  if (isReal && binary === undefined) return void test.skip('queries, SQL views and LogQL agree', () => {});
  const [alice, bob, carol] = [Wallet.createRandom(), Wallet.createRandom(), Wallet.createRandom()];
  const lower = ({ address }: { address: string }) => address.toLowerCase();
  const folder = mkdtempSync(join(tmpdir(), 'ledger-agreement-'));
  const texts: string[] = [];
  let [since, until_] = [new Date(0), new Date()];
  const logged = new Map<LedgerQueryName, LogqlResult>();
  let network: Network;
  let pki: TestPki;
  let store: EmbeddedStore;
  let gateway: RunningGateway;

  beforeAll(async () => {
    network = (await start()) as Network;
    const [node] = network.nodes as [Network['nodes'][0]];
    const issuer = await makeIssuer();
    pki = await TestPki.create();
    store = new EmbeddedStore('memory://', silent);
    const absent = network.nodes[3]!;
    await network.until('block 1', 60, async () => (await network.blockNumber(node)) >= 1);
    await network.stop(absent, 'SIGTERM'); // Causes round changes.
    const stoppedAt = await network.blockNumber(node);
    await network.until(
      'four blocks without the fourth validator',
      180,
      async () => (await network.blockNumber(node)) >= stoppedAt + 4,
    );
    await network.run(absent);
    await network.until('block 3, and four peers', 120, async () => {
      const peers = await network.call<unknown[]>(node, 'admin_peers');
      return (await network.blockNumber(node)) >= 3 && peers.length === 4;
    });
    const members = network.nodes.map(({ key }, index) => ({
      id: key.publicKey,
      address: key.address.toLowerCase(),
      node: index < 4 ? `validator-${index}` : 'member-0',
      organization: `organization-${index}`,
      role: index < 4 ? 'Validator' : 'Member',
      validator: index < 4,
    }));
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'members.json'), JSON.stringify({ members }));
    writeFileSync(join(folder, 'ca.crt'), pki.organization.certificatePem);
    writeFileSync(join(folder, 'token'), await issuer.token('auditor', 'ledger:read ledger:admin'));
    writeFileSync(join(folder, 'other-token'), await issuer.token('user', 'rpc://eth_*'));
    const hsm = new MemoryHsm(9);
    const config = testConfig(pki, {
      issuers: issuer.config,
      upstream: { http: `http://127.0.0.1:${node.httpPort}`, ws: `ws://127.0.0.1:${node.wsPort}` },
      ledger: { membersFile: join(folder, 'members.json') },
      signer: testSigner(hsm.account),
    });
    gateway = await startGateway(config, silent, {
      hsm,
      store,
      ledgerOutput: { write: async (lines) => void texts.push(...lines) },
    });
    await load(node);
    for (const queryName of LEDGER_QUERIES)
      logged.set(queryName, logql(texts, example(queryName), { since, until: until_ }));
  }, 900_000);

  async function load(node: Network['nodes'][0]): Promise<void> {
    await sendKnownLoad(network, { alice, bob, carol });
    const countEvents = (event: string) => texts.filter((text) => text.includes(`"${event}"`)).length;
    await until(() => countEvents('peer_connected') >= 4, undefined, 120_000);
    await network.stop(network.nodes[4]!, 'SIGTERM');
    await until(() => countEvents('peer_lost') > 0, undefined, 120_000);
    // End the range in the past, so that it does not change between two queries.
    const end = (await network.blockNumber(node)) + 3;
    const observed = async () =>
      Number((await gateway.metrics.registry.getSingleMetric('quorum_ledger_block')!.get()).values[0]?.value);
    await until(async () => (await observed()) > end, undefined, 180_000);
    const timeOf = async (block: number) => {
      const { timestamp } = await network.call<{ timestamp: string }>(node, 'eth_getBlockByNumber', [
        hex(block),
        false,
      ]);
      return Number(timestamp) * 1000;
    };
    until_ = new Date((await timeOf(end)) + 500); // Loki's ranges include their end. SQL ranges do not.
    since = new Date((await timeOf(0)) + 1000); // Excludes the genesis block.
  }

  afterAll(async () => {
    await gateway?.stop();
    await network?.remove();
    pki?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  async function cli(queryName: string, more: string[] = [], tokenFile = 'token'): Promise<LedgerQueryResult> {
    let printed = '';
    const write = vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
      printed += text;
      return true;
    });
    try {
      const file = (name: string) => join(folder, name);
      const where = [
        '--url',
        `https://localhost:${gateway.ports.door}`,
        '--ca-file',
        file('ca.crt'),
        '--token-file',
        file(tokenFile),
      ];
      const range = ['--since', since.toISOString(), '--until', until_.toISOString()];
      await query([queryName, ...where, ...range, '-o', 'json', ...more]);
      return JSON.parse(printed);
    } finally {
      write.mockRestore();
    }
  }

  const sql = (queryName: LedgerQueryName) =>
    store.query<Record<string, unknown>>(`SELECT * FROM ledger_${queryName}_between($1, $2)`, [since, until_]);
  const example = (queryName: LedgerQueryName) => {
    const text = readFileSync(join(import.meta.dirname, '../../../docs/logging.md'), 'utf8');
    return new RegExp(`^# ${queryName}\n(.+)$`, 'm').exec(text.slice(text.indexOf('```logql')))![1]!;
  };
  const numbers = (rows: readonly Record<string, unknown>[], key: string, column: string) =>
    Object.fromEntries(rows.map((row) => [row[key] as string, Number(row[column])]));

  test("accounts counts each sender's public, private and failed transactions", async () => {
    const { rows } = await cli('accounts');
    const of = (wallet: { address: string }) => rows.find(({ account }) => account === lower(wallet));
    expect(of(alice)).toMatchObject({ transactions: 5, public: 5, private: 0, contracts: 0, failed: 0 });
    expect(of(bob)).toMatchObject({ transactions: 5, public: 2, private: 3, contracts: 0 });
    expect(of(carol)).toMatchObject({ transactions: 4, public: 3, private: 1, failed: 1 });
    expect(rows).toHaveLength(3);
    const direct = await sql('accounts');
    for (const kind of ['public', 'private']) {
      expect(numbers(direct, 'account', kind)).toEqual(numbers(rows, 'account', kind));
    }
  });

  test('nodes lists the validators and marks the stopped member inactive', async () => {
    const { rows } = await cli('nodes');
    const validators = rows.filter(({ kind }) => kind === 'validator');
    expect(validators.map(({ member }) => member).sort()).toEqual([
      'validator-0',
      'validator-1',
      'validator-2',
      'validator-3',
    ]);
    const nodes = rows.filter(({ kind }) => kind === 'node');
    expect(Object.fromEntries(nodes.map(({ member, active }) => [member, active]))).toEqual({
      'validator-1': true,
      'validator-2': true,
      'validator-3': true,
      'member-0': false,
    });
    expect(
      numbers(
        (await sql('nodes')).filter(({ kind }) => kind === 'validator'),
        'subject',
        'blocks',
      ),
    ).toEqual(numbers(validators, 'subject', 'blocks'));
  });

  test('rates gives transactions per minute for each account', async () => {
    const { rows } = await cli('rates');
    const direct = await sql('rates');
    expect(numbers(direct, 'account', 'public_per_minute')).toEqual(numbers(rows, 'account', 'public_per_minute'));
    const bobs = rows.find(({ account }) => account === lower(bob))! as {
      private: number;
      seconds: number;
      private_per_minute: number;
    };
    expect(bobs.private).toBe(3);
    expect(bobs.private_per_minute).toBeCloseTo((3 * 60) / bobs.seconds, 2);
  });

  test('contracts counts deployments, excluding failed ones', async () => {
    const { rows } = await cli('contracts');
    const contracts = numbers(rows, 'kind', 'contracts');
    expect(contracts).toMatchObject({ public: 2 });
    expect(numbers(await sql('contracts'), 'kind', 'contracts')).toEqual(contracts);
    expect(contracts.private).toBe(1);
  });

  test('connections lists every peer and the lost connection', async () => {
    const { rows } = await cli('connections');
    expect(rows.map(({ member }) => member).sort()).toEqual(['member-0', 'validator-1', 'validator-2', 'validator-3']);
    for (const row of rows)
      expect(row).toMatchObject({ node: 'alpha-member', address: expect.stringContaining('127.0.0.1:') });
    expect(rows.filter(({ lost_at }) => lost_at !== null).map(({ member }) => member)).toEqual(['member-0']);
    expect((await sql('connections')).length).toBe(4);
  });

  test('consensus counts blocks, commits, round changes and missed turns', async () => {
    const { rows } = await cli('consensus');
    const all = rows.find(({ validator }) => validator === 'all')!;
    const others = rows.filter(({ validator }) => validator !== 'all');
    expect(others.reduce((sum, { blocks }) => sum + (blocks as number), 0)).toBe(all.blocks);
    expect(all.commits).toBe(3 * (all.blocks as number));
    expect(all.average_seconds).toBeGreaterThanOrEqual(isReal ? 2 : 0.5);
    const rounds = numbers(others, 'validator', 'round_changes');
    expect(all.round_changes).toBeGreaterThan(0);
    const missed = others.filter(({ missed }) => missed !== 0);
    expect(missed.map(({ member }) => member)).toContain('validator-3');
    expect(
      numbers(
        (await sql('consensus')).filter(({ validator }) => validator !== 'all'),
        'validator',
        'round_changes',
      ),
    ).toEqual(rounds);
  });

  describe('the documented LogQL examples', () => {
    const samples = (queryName: LedgerQueryName, label: string, only: Record<string, string> = {}) =>
      Object.fromEntries(
        logged
          .get(queryName)!
          .samples.filter(({ labels }) => Object.entries(only).every(([name, value]) => labels[name] === value))
          .map(({ labels, value }) => [labels[label] ?? '', value]),
      );

    test.each(['public', 'private'])('match the accounts and rates queries for %s transactions', async (kind) => {
      const rows = (await cli('accounts')).rows;
      const some = (counts: Record<string, number>) =>
        Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));
      expect(samples('accounts', 'from', { kind })).toEqual(some(numbers(rows, 'account', kind)));
      const seconds = (until_.getTime() - since.getTime()) / 1000;
      const rates = Object.entries(samples('rates', 'from', { kind })).map(([from, rate]) => [
        from,
        Math.round(rate * seconds),
      ]);
      expect(Object.fromEntries(rates)).toEqual(some(numbers((await cli('rates')).rows, 'account', kind)));
    });

    test('match the nodes query', async () => {
      const validators = (await cli('nodes')).rows.filter(({ kind }) => kind === 'validator');
      expect(samples('nodes', 'proposer')).toEqual(numbers(validators, 'subject', 'blocks'));
    });

    test('match the contracts query', async () => {
      expect(samples('contracts', 'kind')).toEqual(numbers((await cli('contracts')).rows, 'kind', 'contracts'));
    });

    test('match the connections query', async () => {
      const lines = logged.get('connections')!.lines.map(({ event, member }) => [event, member]);
      const of = (event: string) => lines.filter(([one]) => one === event).map(([, member]) => member);
      expect(of('peer_connected').sort()).toEqual((await cli('connections')).rows.map(({ member }) => member).sort());
      expect(of('peer_lost')).toEqual(['member-0']);
    });

    test('match the consensus query', async () => {
      const validators = (await cli('consensus')).rows.filter(({ validator }) => validator !== 'all');
      expect(samples('consensus', 'proposer')).toEqual(numbers(validators, 'validator', 'round_changes'));
    });
  });

  test('refuses a token without the scope, an invalid limit and an unknown query', async () => {
    await expect(cli('accounts', [], 'other-token')).rejects.toThrow('ledger:read');
    await expect(cli('accounts', ['--limit', '0'])).rejects.toThrow('limit');
    await expect(cli('prices')).rejects.toThrow(/unknown.* prices/);
  });

  test('a rescan leaves the results unchanged', async () => {
    const before = await cli('accounts');
    await expect(cli('rescan', ['0', '5'])).rejects.toThrow('JSON'); // It prints a sentence, which `cli` fails to parse as JSON.
    await until(async () => {
      const rows = await store.query(`SELECT id FROM ledger_scans WHERE kind = 'rescan' AND done_at IS NOT NULL`);
      return rows.length === 1;
    });
    expect((await cli('accounts')).rows).toEqual(before.rows);
  });
});
