/**
 * Runs a real Prometheus against real gateways over mutual TLS. Alerts must be quiet on a healthy network, and fire
 * when consensus degrades. With GOQUORUM_BIN, it uses real GoQuorum and the shipped rules, which takes ten minutes.
 * Every run also uses a stand-in with QBFT seals, on which blocks and rules run six times as fast.
 */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { TestPki, testConfig, testSigner } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { SealedChain } from '@quorum-operator/signer-sidecar/test/ledger/sealed-chain-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { LocalNetwork } from '../goquorum/local-network.ts';
import { accelerateRules } from './accelerate-rules.ts';
import { ruleFile } from './rules.ts';

const binary = process.env.GOQUORUM_BIN;
const prometheus = spawnSync('prometheus', ['--version']).status === 0;
const log = pino({ level: 'silent' });
const organizations = ['alpha', 'bravo', 'charlie', 'delta', 'echo'] as const;
/** How long the healthy network is observed. Nightly runs set many minutes. */
const HEALTHY_SECONDS = Number(process.env.HEALTHY_SECONDS ?? 60);

interface Node {
  readonly key: { publicKey: string; address: string };
  readonly httpPort: number;
  readonly wsPort: number;
  readonly metricsPort: number;
}

interface Network {
  readonly nodes: readonly Node[];
  call<T>(node: Node, method: string, params?: readonly unknown[]): Promise<T>;
  blockNumber(node: Node): Promise<number>;
  until(what: string, seconds: number, holds: () => Promise<boolean>): Promise<void>;
  describeNodes(): Promise<string>;
  stop(node: Node, signal: NodeJS.Signals): Promise<unknown>;
  run(node: Node): Promise<void>;
  remove(): Promise<void>;
}

const kinds = [
  {
    name: 'real GoQuorum (GOQUORUM_BIN)',
    skipped: binary === undefined || !prometheus,
    speed: 1,
    start: () => LocalNetwork.start(binary as string, { validators: 4, members: 1 }),
  },
  {
    name: 'a stand-in with QBFT seals',
    skipped: !prometheus,
    speed: 6,
    start: () => SealedChain.start({ validators: 4, members: 1, periodMs: 2_000 / 6, requestTimeoutMs: 4_000 / 6 }),
  },
];

describe.each(kinds)('consensus alerts in Prometheus, on $name', ({ skipped, speed, start }) => {
  if (skipped) return void test.skip('alerts fire only while the network is unhealthy', () => {});
  const folder = mkdtempSync(join(tmpdir(), 'quorum-prometheus-'));
  const gateways: RunningGateway[] = [];
  let network: Network;
  let pki: TestPki;
  let server: ChildProcess;
  let port: number;

  const nameOf = (index: number) => `${organizations[index]}-${index < 4 ? 'validator' : 'member'}`;
  const firing = async (): Promise<Record<string, string>[]> => {
    const response = await fetch(`http://127.0.0.1:${port}/api/v1/alerts`);
    const { data } = (await response.json()) as {
      data: { alerts: { state: string; labels: Record<string, string> }[] };
    };
    return data.alerts.filter(({ state }) => state === 'firing').map(({ labels }) => labels);
  };
  const names = async () => [...new Set((await firing()).map(({ alertname }) => alertname))].sort();
  const fires = async (name: string, seconds: number, labels: Record<string, string> = {}) => {
    for (const deadline = Date.now() + seconds * 1000; Date.now() < deadline; await sleep(1_000)) {
      const found = (await firing()).filter(({ alertname }) => alertname === name);
      if (found.some((one) => Object.entries(labels).every(([label, value]) => one[label] === value))) return;
    }
    throw new Error(
      `${name} ${JSON.stringify(labels)} did not fire within ${seconds} s; firing: ${JSON.stringify(await firing())}\n${await network.describeNodes()}`,
    );
  };

  beforeAll(async () => {
    network = (await start()) as Network;
    pki = await TestPki.create();
    mkdirSync(folder, { recursive: true });
    declare(4);
    await network.until('block 2', 90, async () => (await network.blockNumber(network.nodes[0]!)) >= 2);
    for (const [index, node] of network.nodes.entries()) gateways.push(await openGateway(index, node));
    await startPrometheus();
  }, 300_000);

  /** Writes the member directory with the first `validators` nodes declared as validators. */
  function declare(validators: number): void {
    const members = network.nodes.map(({ key }, index) => ({
      id: key.publicKey,
      address: key.address.toLowerCase(),
      node: nameOf(index),
      organization: organizations[index],
      role: index < 4 ? 'Validator' : 'Member',
      validator: index < validators,
    }));
    writeFileSync(join(folder, 'members.json'), JSON.stringify({ members }));
  }

  /** Starts a gateway. All share the test's one CA. Only the first has a signer, and therefore observes the ledger. */
  async function openGateway(index: number, node: Node): Promise<RunningGateway> {
    const hsm = new MemoryHsm(index);
    const signer = testSigner(hsm.account);
    const config = testConfig(pki, {
      node: {
        name: nameOf(index),
        namespace: 'demo',
        organization: 'alpha',
        consortium: 'demo',
        role: index < 4 ? 'Validator' : 'Member',
      },
      upstream: {
        http: `http://127.0.0.1:${node.httpPort}`,
        ws: `ws://127.0.0.1:${node.wsPort}`,
        metrics: `http://127.0.0.1:${node.metricsPort}/debug/metrics/prometheus`,
      },
      ledger: { membersFile: join(folder, 'members.json') },
      ...(index === 0 ? { signer } : {}),
    });
    return startGateway(config, log, index === 0 ? { hsm, store: new EmbeddedStore('memory://', log) } : {});
  }

  async function startPrometheus(): Promise<void> {
    const client = await pki.issue(pki.operator, 'quorum-operator://operator/operator/monitoring/prometheus');
    const file = (name: string) => join(folder, name);
    writeFileSync(file('client.crt'), client.certificatePem);
    writeFileSync(file('client.key'), client.keyPem, { mode: 0o600 });
    writeFileSync(file('ca.crt'), pki.organization.certificatePem);
    writeFileSync(file('alerts.yaml'), accelerateRules(ruleFile(), speed));
    const [scrape, evaluation] = speed === 1 ? ['5s', '5s'] : ['2s', '1s'];
    const config = {
      global: { scrape_interval: scrape, scrape_timeout: scrape, evaluation_interval: evaluation },
      rule_files: ['alerts.yaml'],
      scrape_configs: [
        {
          job_name: 'quorum-doors',
          scheme: 'https',
          honor_labels: true,
          tls_config: {
            ca_file: 'ca.crt',
            cert_file: 'client.crt',
            key_file: 'client.key',
            server_name: 'localhost',
          },
          static_configs: gateways.map(({ ports }, index) => ({
            targets: [`127.0.0.1:${ports.ops}`],
            labels: {
              consortium: 'demo',
              organization: organizations[index],
              node: nameOf(index),
            },
          })),
        },
      ],
    };
    writeFileSync(file('prometheus.yaml'), stringify(config));
    port = await freePort();
    server = spawn(
      'prometheus',
      [
        `--config.file=${file('prometheus.yaml')}`,
        `--storage.tsdb.path=${file('data')}`,
        `--web.listen-address=127.0.0.1:${port}`,
        '--log.level=warn',
      ],
      { stdio: 'ignore' },
    );
    globalThis.process.once('exit', () => server.kill('SIGKILL'));
    await network.until('Prometheus to be ready', 30, async () => (await fetch(`http://127.0.0.1:${port}/-/ready`)).ok);
  }

  afterAll(async () => {
    if (server?.exitCode === null) {
      const ended = once(server, 'exit'); // it writes to its folder until it exits
      server.kill('SIGTERM');
      await ended;
    }
    await Promise.all(gateways.map((gateway) => gateway.stop()));
    await network?.remove();
    pki?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  test(
    'a healthy network is quiet, and every target is scraped',
    async () => {
      const up = async () => {
        const response = await fetch(`http://127.0.0.1:${port}/api/v1/query?query=up`);
        const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
        return data.result.map(({ value }) => value[1]);
      };
      const all = network.nodes.map(() => '1');
      await expect.poll(up, { timeout: 60_000 }).toEqual(all);
      for (const deadline = Date.now() + (HEALTHY_SECONDS * 1000) / speed; Date.now() < deadline; await sleep(1_000)) {
        expect(await names()).toEqual([]);
      }
      await expect.poll(up, { timeout: 60_000 }).toEqual(all);
    },
    HEALTHY_SECONDS * 1000 + 150_000,
  );

  test('with one of four validators down, alerts name it and report round changes and no spare validator', async () => {
    const [, , , gone, member] = network.nodes as [Node, Node, Node, Node, Node];
    // Also declare a validator that is not voted in. Do it now, because that alert takes the longest to fire.
    declare(5);
    await network.stop(gone, 'SIGTERM');
    await fires('QuorumProposerMissesTurns', 150, {
      member: 'delta-validator',
      validator: gone.key.address.toLowerCase(),
    });
    await fires('QuorumSealingAtQuorum', 120, { consortium: 'demo' });
    await fires('QuorumRoundChangesRising', 180, { consortium: 'demo' });
    await fires('QuorumNodeDown', 180, { node: 'delta-validator' });
    await fires('QuorumPeerLost', 360, { node: 'alpha-validator', peer: 'delta-validator' });
    const differs = { member: 'echo-member', validator: member.key.address.toLowerCase(), difference: 'missing' };
    await fires('QuorumValidatorSetDiffers', 360, differs);
    expect(await names()).not.toContain('QuorumChainStalled');
  }, 1_500_000);

  test('with two validators down, the stall alert fires, and alerts resolve when they return', async () => {
    declare(4);
    await network.stop(network.nodes[2]!, 'SIGTERM');
    await fires('QuorumChainStalled', 180, { consortium: 'demo' });
    const head = await network.blockNumber(network.nodes[0]!);
    await network.run(network.nodes[2]!);
    await network.run(network.nodes[3]!);
    await network.until(
      'block production to resume',
      180,
      async () => (await network.blockNumber(network.nodes[0]!)) > head + 1,
    );
    const gone = async (name: string) => {
      for (const deadline = Date.now() + 120_000; Date.now() < deadline; await sleep(1_000)) {
        if (!(await names()).includes(name)) return;
      }
      throw new Error(`${name} still fires; ${await network.describeNodes()}`);
    };
    for (const name of ['QuorumChainStalled', 'QuorumNodeDown', 'QuorumPeerLost', 'QuorumValidatorSetDiffers']) {
      await gone(name);
    }
  }, 800_000);
});
