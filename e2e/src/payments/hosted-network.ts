/** GoQuorum with separate validators, a host that pays through its members, and the host's tenants. */
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { poll } from '@quorum-operator/common/test/until.ts';
import {
  CHAIN_ID,
  nodeUri,
  post,
  type Reply,
  rpc,
  TestPki,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { listTenants, mount } from '@quorum-operator/signer-sidecar/test/gateway/tenancy-fixture.ts';
import {
  LocalNetwork,
  type LocalNetworkOptions,
  type LocalNode,
} from '@quorum-operator/tools/goquorum/local-network.ts';
import { type BaseWallet, toBeHex, Wallet } from 'ethers';
import { expect } from 'vitest';
import { Treasury } from './treasury.ts';

export const BLOCK_GAS = 60_000_000;

/** The queues of a validator that another operator runs. */
export const DEFAULT_POOL: readonly string[] = ['--txpool.accountqueue=64', '--txpool.globalqueue=1024'];

/** Creation code that uses all of its gas at once. */
export const BURNS_A_BLOCK = { to: null, data: '0xfe', gasLimit: BLOCK_GAS } as const;

export function sign(wallet: BaseWallet, nonce: number, fields: object = {}): Promise<string> {
  const transfer = { to: wallet.address, gasLimit: 21_000, gasPrice: 0 };
  return wallet.signTransaction({ type: 0, chainId: CHAIN_ID, nonce, ...transfer, ...fields });
}

export const sends = (raws: readonly string[]): object[] =>
  raws.map((raw, id) => rpc('eth_sendRawTransaction', [raw], id));

export interface PaidFile {
  readonly payer: Treasury;
  readonly token: string;
  readonly rows: readonly { recipient: string; amount: string; reference: string }[];
}

export class HostedNetwork {
  readonly host = new Treasury();
  readonly tenants: Treasury[] = [];
  network!: LocalNetwork;
  members!: readonly LocalNode[];
  readonly #listed: Record<string, TestPki> = {};
  readonly #cleanUps: (() => unknown)[] = [];
  #files = 0;

  /** With one member, only the host's first gateway is used. */
  async start(options: LocalNetworkOptions, tenants: readonly string[] = []): Promise<void> {
    const { host } = this;
    this.network = await LocalNetwork.start(process.env.GOQUORUM_BIN!, options);
    this.#cleanUps.push(() => this.network.remove());
    this.members = this.network.nodes.slice(options.validators);
    for (const member of this.members) await this.#untilFollows(member);
    const urls = this.members.map(({ httpPort }) => `http://127.0.0.1:${httpPort}`);
    host.members = [urls[0]!, urls.at(-1)!];
    await this.#startTreasury(host);
    if (urls.length === 1) await host.gateways.pop()!.stop();
    const ports = host.gateways.map(({ ports }) => ports.door);
    const doors = ports.map((port, at) => ({ name: `node-${at}`, url: `https://127.0.0.1:${port}` }));
    if (urls.length > 1) mount(host.pki, 'doors.json', JSON.stringify({ doors }));
    for (const organization of tenants) {
      const tenant = new Treasury();
      const consent = (): void => this.#consent(organization, tenant.pki);
      tenant.tenancy = { organization, url: urls[0]!, host: host.pki, ports, consent };
      await this.#startTreasury(tenant);
      this.tenants.push(tenant);
    }
  }

  async #startTreasury(treasury: Treasury): Promise<void> {
    treasury.spawns = true;
    this.#cleanUps.push(() => treasury.stop());
    await treasury.start();
  }

  #consent(organization: string, pki: TestPki): void {
    listTenants(this.host.pki, Object.assign(this.#listed, { [organization]: pki }));
  }

  async stop(): Promise<void> {
    for (const cleanUp of this.#cleanUps.reverse()) await cleanUp();
  }

  /** Adds a tenant that calls the host's first gateway itself, without the limits of a gateway of its own. */
  async directTenant(organization: string): Promise<(body: unknown) => Promise<Reply['body']>> {
    const pki = await TestPki.create();
    this.#consent(organization, pki);
    const { certificatePem: cert, keyPem: key } = await pki.issue(pki.organization, nodeUri('node', organization));
    const agent = new Agent({ ca: this.host.pki.organization.certificatePem, cert, key, keepAlive: true });
    this.#cleanUps.push(
      () => pki.remove(),
      () => agent.destroy(),
    );
    const call = async (body: unknown) => (await post(this.host.port(0), this.host.pki, body, { agent })).body;
    await poll(async () => 'result' in (await call(rpc('eth_chainId'))), { what: organization, timeoutMs: 60_000 });
    return call;
  }

  /** Deploys a token that the payer may transfer, and returns rows for it that each have their own payee. */
  async newFile(payer: Treasury, count: number): Promise<PaidFile> {
    const token = (await payer.newTokens(1, 10n ** 12n))[0]!;
    const version = payer.propose([{ name: 'pay', roles: ['payer'], tokens: [{ address: token }] }]);
    for (const at of payer.gateways.keys())
      await poll(async () => (await payer.status(at)).policies?.hash === version, { what: version, timeoutMs: 60_000 });
    const name = ++this.#files;
    const row = (_: unknown, at: number) => ({
      recipient: toBeHex(0x50_000 + at, 20),
      amount: '1',
      reference: `${name}/${at}`,
    });
    return { payer, token, rows: Array.from({ length: count }, row) };
  }

  /** Repeats the file's request as the plugin does, until every row is signed. Only outages may occur. */
  async signFile({ payer, token, rows }: PaidFile): Promise<void> {
    for (let file = { signed: 0, run: undefined }; file.signed < rows.length; ) {
      const request = payer.call('alice', '/v1/payment-files', { token, rows, run: file.run, wait: 2 });
      const { body } = await request.catch((error) => {
        expect(error.code).toMatch(/^(ECONNRESET|ECONNREFUSED|EPIPE)$/);
        return { body: { retryable: true } };
      });
      if (body.run === undefined) expect(body).toMatchObject({ retryable: true });
      // After an outage, the run is `incomplete`, and a new one pays the rest.
      else file = { signed: body.signed, run: body.state === 'incomplete' ? undefined : body.run };
      if (file.signed < rows.length) await sleep(250);
    }
  }

  /** Asserts by the chain that every row is paid once, and by the audit log that it was signed once. */
  async expectPaidOnce({ payer, token, rows }: PaidFile, seconds: number): Promise<void> {
    const next = await payer.nextNonce();
    const isMined = async () => (await payer.chain.getTransactionCount(payer.account)) >= next;
    await this.network.until(`nonce ${next} of ${payer.account}`, seconds, isMined);
    const payees = rows.map(({ recipient }) => recipient);
    expect((await payer.transfersOnChain(token)).map(({ to }) => to).sort()).toEqual(payees);
    expect(await payer.entries(token)).toHaveLength(rows.length);
  }

  /** Sends past the gateways, as another organization's member does. */
  async sendTo({ httpPort }: LocalNode, raws: readonly string[]): Promise<void> {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' } };
    const response = await fetch(`http://127.0.0.1:${httpPort}`, { ...request, body: JSON.stringify(sends(raws)) });
    expect(((await response.json()) as object[]).filter((each) => !('result' in each))).toEqual([]);
  }

  /** Fills the next `blocks` blocks. Transactions that arrive later wait behind them. */
  async fillBlocks(blocks: number, node: LocalNode = this.members[0]!): Promise<void> {
    const wallet = Wallet.createRandom();
    const burners = Array.from({ length: blocks }, (_, nonce) => sign(wallet, nonce, BURNS_A_BLOCK));
    await this.sendTo(node, await Promise.all(burners));
    await this.network.until('a full block', 60, async () => (await this.nonceOf(wallet.address, node)) > 0);
  }

  async nonceOf(address: string, node: LocalNode = this.members[0]!): Promise<number> {
    return Number(await this.network.call(node, 'eth_getTransactionCount', [address, 'latest']));
  }

  /** Restarts a node. A member's gateway restarts with it, as in a pod. */
  async restart(node: LocalNode, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const restartGeth = async (): Promise<void> => {
      await this.network.stop(node, signal);
      await this.network.run(node);
    };
    const index = this.members.indexOf(node);
    await (index < 0 ? restartGeth() : this.host.killGateway(index, restartGeth));
    await this.#untilFollows(node);
  }

  #untilFollows(node: LocalNode): Promise<void> {
    const since = Date.now() / 1000;
    return this.network.until('a new block', 180, async () => {
      const head = await this.network.call<{ timestamp: string }>(node, 'eth_getBlockByNumber', ['latest', false]);
      return Number(head.timestamp) >= since;
    });
  }

  /** Sums a metric over the host's gateways, since their start. */
  async metric(name: string): Promise<number> {
    const texts = await Promise.all(
      this.host.gateways.map(async (_, at) => (await this.host.ops(at, '/metrics')).text),
    );
    const samples = [...texts.join('').matchAll(new RegExp(`^${name}(?:{.*})? (\\S+)$`, 'gm'))];
    expect(samples, name).not.toEqual([]);
    return samples.reduce((sum, [, value]) => sum + Number(value), 0);
  }
}

/** Signs `count` transactions for each of `accounts` new accounts. */
export function crowd(accounts: number, count: number): Promise<string[]> {
  const wallets = Array.from({ length: accounts }, () => Wallet.createRandom());
  return Promise.all(wallets.flatMap((wallet) => Array.from({ length: count }, (_, nonce) => sign(wallet, nonce))));
}
