/** One organization on loopback: a validator, two members with a Tessera each, and gateways that share one signer. */
import { writeFileSync } from 'node:fs';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { type Logger, pino } from 'pino';
import { TestNetwork } from '../../fixtures/quorum/test-network.ts';
import { LocalTessera } from '../goquorum/local-tessera.ts';

/** Node names in network order. The `deployment` gateway has no node. */
const NODES = ['validator', 'member', 'second'] as const;
export type NodeName = (typeof NODES)[number];
export type GatewayName = NodeName | 'deployment';

interface Network {
  ports(index: number): { http: number; ws: number };
  stop(index: number): Promise<unknown>;
  start(index: number): Promise<unknown>;
  remove(): Promise<void>;
}

async function realNetwork(binary: string, memberTesseras: LocalTessera[], funded?: string): Promise<Network> {
  const priced = funded && {
    gasHasPrice: true,
    extraArgs: ['--miner.gasprice=1000'],
    alloc: { [funded]: { balance: String(10n ** 20n) } },
  };
  const network = await LocalNetwork.start(binary, { validators: 1, members: 2, memberTesseras, ...priced });
  for (const node of network.nodes)
    await network.until('block 1', 90, async () => (await network.blockNumber(node)) >= 1);
  const node = (index: number) => network.nodes[index]!;
  return {
    ports: (index) => ({ http: node(index).httpPort, ws: node(index).wsPort }),
    stop: (index) => network.stop(node(index), 'SIGTERM'),
    start: (index) => network.run(node(index)),
    remove: () => network.remove(),
  };
}

async function standInNetwork(tesseras: LocalTessera[]): Promise<Network> {
  const network = await TestNetwork.create(1, 2);
  const ports: { http: number; ws: number }[] = [];
  const start = (index: number) => {
    const gethFlags = tesseras[index - 1]?.gethFlags ?? [];
    const { http, ws } = ports[index]!;
    return network.start(network.nodes[index]!, ['--http.port', String(http), '--ws.port', String(ws), ...gethFlags]);
  };
  for (const [index, node] of network.nodes.entries()) {
    ports.push({ http: await freePort(), ws: await freePort() });
    await network.init(node);
    await start(index);
  }
  return {
    ports: (index) => ports[index]!,
    stop: (index) => network.stop(network.nodes[index]!),
    start,
    remove: () => network.destroy(),
  };
}

const log = pino({ level: 'silent' });

export class PrivateOrganization {
  readonly hsm = new MemoryHsm(4_321);
  readonly store = new EmbeddedStore('memory://', log);
  readonly ports = { validator: 0, member: 0, second: 0, deployment: 0 };
  readonly ledgerLines: string[] = [];
  pki!: TestPki;
  issuer!: Awaited<ReturnType<typeof makeIssuer>>;
  tesseras!: [LocalTessera, LocalTessera];
  #network!: Network;
  readonly #gateways = new Map<GatewayName, RunningGateway>();

  /** Without `binary`, the path of real GoQuorum, the stand-in runs, on which gas is free. */
  static async start(binary: string | undefined, gasHasPrice = false): Promise<PrivateOrganization> {
    const organization = new PrivateOrganization();
    organization.tesseras = await LocalTessera.pair(['alpha-tessera', 'second-tessera']);
    organization.#network = await (binary === undefined
      ? standInNetwork(organization.tesseras)
      : realNetwork(binary, organization.tesseras, gasHasPrice ? organization.hsm.account.address : undefined));
    [organization.pki, organization.issuer] = await Promise.all([
      TestPki.create(),
      makeIssuer(),
      organization.store.whenReady(),
    ]);
    for (const name of [...NODES, 'deployment'] as const) organization.ports[name] = await freePort();
    return organization;
  }

  /** JSON-RPC URL of a node, bypassing its gateway. */
  nodeUrl(name: NodeName): string {
    return `http://127.0.0.1:${this.#network.ports(NODES.indexOf(name)).http}`;
  }

  stopNode(name: NodeName): Promise<unknown> {
    return this.#network.stop(NODES.indexOf(name));
  }

  startNode(name: NodeName): Promise<unknown> {
    return this.#network.start(NODES.indexOf(name));
  }

  /** Writes each gateway's list of the organization's other nodes, as the operator does. */
  listNodes(nodes: readonly NodeName[]): void {
    for (const reader of [...NODES, 'deployment']) {
      const gateways = nodes
        .filter((name) => name !== reader)
        .map((name) => ({ name, url: `https://localhost:${this.ports[name]}`, tessera: this.#tesseraOf(name)?.name }));
      writeFileSync(this.pki.file(`${reader}.json`), JSON.stringify({ doors: gateways }));
    }
  }

  #tesseraOf(name: GatewayName): LocalTessera | undefined {
    return this.tesseras[NODES.indexOf(name as NodeName) - 1];
  }

  /** Only the validator's gateway observes the ledger, to test an observer whose node has no private state. */
  async startGateway(name: GatewayName, settings: object = {}, logger: Logger = log): Promise<RunningGateway> {
    const ports = name === 'deployment' ? undefined : this.#network.ports(NODES.indexOf(name));
    const tessera = this.#tesseraOf(name);
    const role = ports === undefined ? 'Signer' : tessera === undefined ? 'Validator' : 'Member';
    const config = testConfig(this.pki, {
      node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role },
      issuers: this.issuer.config,
      upstream: ports ? { http: `http://127.0.0.1:${ports.http}`, ws: `ws://127.0.0.1:${ports.ws}` } : null,
      doorsFile: this.pki.file(`${name}.json`),
      ...(tessera && { tessera: { name: tessera.name, url: tessera.url, tls: tessera.tls } }),
      signer: testSigner({ name: 'default', address: this.hsm.account.address, keyId: this.hsm.account.keyId }),
      ...settings,
    });
    config.listen.door.port = this.ports[name];
    const ledgerOutput = { write: async (lines: readonly string[]) => void this.ledgerLines.push(...lines) };
    const ledger = name === 'validator' ? { ledgerOutput } : { ledger: false as const };
    const gateway = await startGateway(config, logger, { hsm: this.hsm, store: this.store, pollMs: 200, ...ledger });
    this.#gateways.set(name, gateway);
    return gateway;
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#gateways.values()].map((gateway) => gateway.stop()));
    await this.store.close();
    await this.#network.remove();
    for (const tessera of this.tesseras) tessera.remove();
    this.pki.remove();
  }
}
