/** Three organizations on GoQuorum, each with a member and a Tessera stand-in. Nodes prune old state when they restart. */
import { renameSync, writeFileSync } from 'node:fs';
import { TESSERA_STATES_FILE } from '@quorum-operator/common/contracts/tessera-states.ts';
import { PAYEES_FILE, policiesDocument, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  post,
  type Reply,
  rpc,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { decodeRlp, encodeRlp, toBeHex, Wallet } from 'ethers';
import { pino } from 'pino';
import { LocalTessera } from '../goquorum/local-tessera.ts';
import { erc20 } from './treasury.ts';

const log = pino({ level: 'silent' });
const ORGANIZATIONS = ['alpha', 'bravo', 'charlie'] as const;
export type Organization = (typeof ORGANIZATIONS)[number];
/** `deployment` is a second gateway of alpha's signer, without a node. Only bravo has a ledger. */
export type Gateway = 'alpha' | 'deployment' | 'bravo';

/** Outlives a gateway, which closes its store when it stops. */
class KeptStore extends EmbeddedStore {
  override async close(): Promise<void> {}

  remove(): Promise<void> {
    return super.close();
  }
}

export class PrivateNetwork {
  readonly hsms = { alpha: new MemoryHsm(71), bravo: new MemoryHsm(72) };
  readonly stores = { alpha: new KeptStore('memory://', log), bravo: new KeptStore('memory://', log) };
  readonly #gateways = new Map<Gateway, RunningGateway>();
  readonly #ports = new Map<Gateway, number>();
  #pki!: TestPki;
  #issuer!: Awaited<ReturnType<typeof makeIssuer>>;
  #tesseras: LocalTessera[] = [];
  #network!: LocalNetwork;

  async start(binary: string): Promise<void> {
    const shared = { privacyEnhancements: true };
    const memberTesseras = await LocalTessera.group(ORGANIZATIONS, shared);
    this.#tesseras = memberTesseras;
    const options = { validators: 1, members: 3, memberTesseras, blockPeriodSeconds: 1, gcMode: 'Full' } as const;
    const alloc = { [this.hsms.alpha.account.address]: { balance: String(10n ** 30n) } };
    [this.#network, this.#pki, this.#issuer] = await Promise.all([
      LocalNetwork.start(binary, { ...options, ...shared, alloc }),
      TestPki.create(),
      makeIssuer(),
    ]);
    for (const organization of ORGANIZATIONS) await this.#untilBlocksArrive(organization);
    this.listKeys();
    this.write('policies.json', policiesDocument([]));
    for (const name of ['alpha', 'deployment', 'bravo'] as const) {
      this.#ports.set(name, await freePort());
      await this.restartGateway(name);
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#gateways.values()].map((gateway) => gateway.stop()));
    await Promise.all([this.stores.alpha.remove(), this.stores.bravo.remove(), this.#network?.remove()]);
    for (const tessera of this.#tesseras) tessera.remove();
    this.#pki?.remove();
  }

  tessera(organization: Organization): LocalTessera {
    return this.#tesseras[ORGANIZATIONS.indexOf(organization)]!;
  }

  keys(...organizations: Organization[]): string[] {
    return organizations.map((organization) => this.tessera(organization).publicKey);
  }

  /** Returns the file's path. */
  write(name: string, text: string): string {
    writeFileSync(this.#pki.file('new'), text);
    renameSync(this.#pki.file('new'), this.#pki.file(name));
    return this.#pki.file(name);
  }

  /** Returns once alpha's gateways use these payees. */
  async declarePayees(payees: { name: string; address: string }[]): Promise<void> {
    this.write(PAYEES_FILE, JSON.stringify(payees));
    this.write('policies.json', policiesDocument([], { payees }));
    const probe = { receiver: payees[0]!.address, amount: '1', dryRun: true };
    for (const gateway of ['alpha', 'deployment'] as const)
      await until(
        async () => (await this.call(gateway, '/v1/transfers', probe)).policyVersion === policiesHash([], { payees }),
      );
  }

  /** Returns the plugin's options for a gateway. */
  async login(gateway: Gateway): Promise<string[]> {
    return [
      ...['--url', `https://localhost:${this.#ports.get(gateway)}`, '--ca-file', this.#pki.file('organization-ca.crt')],
      // The HSM in memory has no users, so the gateway ignores the session.
      ...['--session-file', this.write('session', 'x'.repeat(43))],
      ...['--token-file', this.write('payer.jwt', await this.#issuer.token('payer', 'rpc://eth_*'))],
    ];
  }

  /** Writes the Tesseras' keys, as the operator does. */
  listKeys(rotated: Partial<Record<Organization, string>> = {}): void {
    const states = ORGANIZATIONS.map((name) => {
      return { name, organization: name, url: '', keys: [rotated[name] ?? [], this.keys(name)].flat() };
    });
    this.write(TESSERA_STATES_FILE, JSON.stringify(states));
  }

  async restartGateway(name: Gateway): Promise<void> {
    await this.#gateways.get(name)?.stop();
    const organization = name === 'bravo' ? name : 'alpha';
    const [hsm, store, { url, tls }] = [this.hsms[organization], this.stores[organization], this.tessera(organization)];
    const doors = [{ name: 'alpha', url: `https://localhost:${this.#ports.get('alpha')}`, tessera: 'alpha' }];
    this.write('doors.json', JSON.stringify({ doors }));
    const hasNode = name !== 'deployment';
    const config = testConfig(this.#pki, {
      node: {
        name,
        namespace: `demo-${organization}`,
        organization,
        consortium: 'demo',
        role: hasNode ? 'Member' : 'Signer',
      },
      issuers: this.#issuer.config,
      limits: { requestsPerSecond: 1_000, burst: 1_000 },
      ...(hasNode
        ? { upstream: { http: `http://127.0.0.1:${this.#node(name).httpPort}` }, tessera: { name, url, tls } }
        : { upstream: null, doorsFile: this.#pki.file('doors.json') }),
      ledger: { enabled: name === 'bravo', membersFile: this.#pki.file('members.json') },
      signer: testSigner(hsm.account, { policiesFile: this.#pki.file('policies.json') }),
    });
    config.listen.door.port = this.#ports.get(name)!;
    await store.whenReady();
    const ledger = name === 'bravo' ? { ledgerOutput: { write: async () => {} } } : { ledger: false as const };
    this.#gateways.set(name, await startGateway(config, log, { hsm, store, pollMs: 200, ...ledger }));
    const probe = rpc('eth_signTransaction', [
      { from: hsm.account.address, to: hsm.account.address, gas: '0x5208', nonce: '0x0' },
    ]);
    await until(async () => (await this.call(name, '/', probe)).result !== undefined);
  }

  async restartNode(organization: Organization): Promise<void> {
    await this.#network.stop(this.#node(organization), 'SIGTERM');
    await this.#network.run(this.#node(organization));
    await this.#untilBlocksArrive(organization);
  }

  async call(gateway: Gateway, path: string, body: object, key?: string): Promise<Reply['body']> {
    const token = await this.#issuer.token('payer', 'rpc://eth_*');
    const headers: Record<string, string> = key === undefined ? {} : { 'idempotency-key': key };
    return (await post(this.#ports.get(gateway)!, this.#pki, body, { path, token, headers })).body;
  }

  /** Sends from a new account past the gateways, and returns the transaction's hash. */
  async sendRaw(organization: Organization, to: string | null, payload: string, parties: object): Promise<string> {
    const bytes = Buffer.from(payload.slice(2), 'hex').toString('base64');
    const digest = await this.tessera(organization).running!.payloads.storeRaw(bytes, this.keys(organization)[0]);
    const data = `0x${Buffer.from(digest, 'base64').toString('hex')}`;
    const signed = await Wallet.createRandom().signTransaction({ to, data, type: 0, gasLimit: 5_000_000, gasPrice: 0 });
    const fields = decodeRlp(signed) as string[];
    const raw = encodeRlp(fields.with(6, toBeHex(Number(fields[6]) + 10)));
    return this.atNode(organization, 'eth_sendRawPrivateTransaction', [raw, parties]);
  }

  /** Waits until every member has the transaction's block, and returns the address of a created contract. */
  async mined(hash: string): Promise<string> {
    const receipt = (organization: Organization) =>
      until(() => this.atNode<{ contractAddress: string }>(organization, 'eth_getTransactionReceipt', [hash]));
    return (await Promise.all(ORGANIZATIONS.map(receipt)))[0]!.contractAddress;
  }

  async balanceAt(organization: Organization, token: string, holder: string): Promise<bigint> {
    const data = erc20.encodeFunctionData('balanceOf', [holder]);
    return BigInt(await this.atNode(organization, 'eth_call', [{ to: token, data }, 'latest']));
  }

  atNode<Result = string>(organization: Organization, method: string, params: unknown[]): Promise<Result> {
    return this.#network.call<Result>(this.#node(organization), method, params);
  }

  #node(organization: Organization): LocalNode {
    return this.#network.nodes[1 + ORGANIZATIONS.indexOf(organization)]!;
  }

  async #untilBlocksArrive(organization: Organization): Promise<void> {
    const head = () => this.#network.blockNumber(this.#node(organization));
    const from = await this.#network.blockNumber(this.#network.nodes[0]!);
    await this.#network.until(`new blocks at ${organization}`, 120, async () => (await head()) > from + 1);
  }
}
