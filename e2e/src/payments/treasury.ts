/** Two gateways that share Postgres and one SoftHSM account, with enrolled users. The chain is GoQuorum or anvil. */
import { mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { policy } from '@quorum-operator/common/api/policies.ts';
import type { DatabaseConfig, GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { ISSUER_ORIGINS_FILE, type IssuerOrigin } from '@quorum-operator/common/contracts/issuers-file.ts';
import { DATABASE_FILE, type ExpectedDatabase } from '@quorum-operator/common/contracts/signer-database.ts';
import type { SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import {
  ACCOUNTS_FILE,
  accountsDocument,
  MIN_GAS_PRICE_FILE,
  PAYEES_FILE,
  type PolicySettings,
  policiesDocument,
  policiesHash,
} from '@quorum-operator/common/policies/document.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { poll, until } from '@quorum-operator/common/test/until.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import {
  CHAIN_ID,
  makeIssuer,
  OPERATOR_URI,
  post,
  type Reply,
  rpc,
  TestPki,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { noonZone } from '@quorum-operator/signer-sidecar/test/gateway/noon-zone.ts';
import { issueGatewayCertificate, nameHost } from '@quorum-operator/signer-sidecar/test/gateway/tenancy-fixture.ts';
import { TestUsers } from '@quorum-operator/signer-sidecar/test/gateway/users-fixture.ts';
import { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import {
  makeTestToken,
  serviceOf,
  type TestToken,
} from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { listeners, spawnGateway } from '@quorum-operator/tools/bench/gateway-process.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Interface, JsonRpcProvider, NonceManager, toQuantity, Wallet } from 'ethers';
import { pino } from 'pino';
import type { z } from 'zod';
import { startConsistentAnvil } from './consistent-anvil.ts';
import type { PricedChain } from './priced-chain.ts';

const log = pino({ level: 'silent' });
const binary = process.env.GOQUORUM_BIN;
const SCOPES = 'rpc://eth_* rpc://personal_sign rpc://eth_signTypedData_v4';
/** The operator's APIs, and `miner` for `stall`. */
const HTTP_API = 'eth,net,web3,txpool,istanbul,admin,miner';

export const CHAIN: string = binary === undefined ? 'anvil' : 'GoQuorum';

export const erc20: Interface = new Interface([
  'function transfer(address,uint256)',
  'function approve(address,uint256)',
  'function transferFrom(address,address,uint256)',
  'function balanceOf(address) view returns (uint256)',
  'function setMode(uint8)',
  'event Transfer(address indexed from, address indexed to, uint256 value)',
]);

/** `adele` is the administrator. */
const ROLES = { adele: [], alice: ['payer'], bob: ['payer', 'approver'], carol: ['approver'], dave: ['approver'] };
export type User = keyof typeof ROLES;

export interface CallOptions {
  gateway?: number;
  key?: string;
  session?: false;
  roles?: string[];
  scopes?: string;
  /** Another name for the JWT, such as that of a user who is not enrolled. */
  subject?: string;
  method?: string;
}

/** The keys in the token. The gateways start with only the first. */
const KEYS = ['default', 'second', 'third', 'reserve'] as const;
export type KeyName = (typeof KEYS)[number];

/** An entry of `spec.keys`. */
export interface Key {
  name: KeyName;
  succeeds?: KeyName;
  retired?: boolean;
}

/** `spec.keys` at each step of a rotation. The funds move after `declared`. */
export const ROTATION: Record<'declared' | 'retired' | 'removed', Key[]> = {
  declared: [{ name: 'default' }, { name: 'second', succeeds: 'default' }],
  retired: [
    { name: 'default', retired: true },
    { name: 'second', succeeds: 'default' },
  ],
  removed: [{ name: 'second' }],
};

export class Treasury {
  readonly gateways: RunningGateway[] = [];
  pki!: TestPki;
  postgres!: TestPostgres;
  store!: PostgresStore;
  chain!: JsonRpcProvider;
  hsm!: TestToken;
  issuer!: Awaited<ReturnType<typeof makeIssuer>>;
  /** The HsmSigner of the gateways that start next, if not the usual one. */
  signerName: string | undefined;
  /** Set before `start` to run the observer, whose lease statements and outcome events need. */
  follows = false;
  /** `spec.ledger.enabled` of the gateways that start next. */
  hasLedger = true;
  /** Whether the gateways that start next have the service token. */
  signsReports = false;
  /** Gateways that start while this is set are processes of their own. They follow, and `stop` sends them SIGKILL. */
  spawns = false;
  /** Set before `start` to use the gateways of a host, whose chain is at `url`. */
  tenancy: { organization: string; url: string; host: TestPki; ports: number[]; consent(): void } | undefined;
  /** Set before `start` to the URLs of two members. Each gateway then has one, and reads `doors.json` and the tenants. */
  members: readonly string[] | undefined;
  readonly #cleanUps: (() => unknown)[] = [];
  readonly #sessions = new Map<User, string>();
  readonly #timeZone = noonZone();
  #users!: TestUsers;
  #url!: string;
  #database: DatabaseConfig | undefined;
  #agent!: Agent;
  #outsider!: NonceManager;
  #keys: readonly Key[] = [{ name: 'default' }];
  /** Requests in flight by gateway, and the gateway that takes no new ones. */
  readonly #calls = [new Set<Promise<Reply>>(), new Set<Promise<Reply>>()];
  #restarting: number | undefined;
  #isStalled = false;

  readonly #outsiderKey = Wallet.createRandom();
  /** Absent where gas is free. */
  readonly priced: PricedChain | undefined;

  constructor(priced?: PricedChain) {
    this.priced = priced;
  }

  get account(): string {
    return this.addressOf('default');
  }

  /** The sender of `sendFromOutside`. */
  get outsider(): string {
    return this.#outsiderKey.address.toLowerCase();
  }

  addressOf(key: KeyName): string {
    return this.hsm.record.keys.find(({ name }) => name === key)!.address.toLowerCase();
  }

  async start(): Promise<void> {
    [this.pki, this.issuer, this.hsm, this.postgres, this.#url] = await Promise.all([
      TestPki.create(),
      makeIssuer(),
      makeTestToken(KEYS),
      TestPostgres.start(),
      this.tenancy?.url ?? this.members?.[0] ?? this.#startChain(),
    ]);
    this.store = new PostgresStore(this.postgres.config, log);
    const options = { staticNetwork: true, polling: true, pollingInterval: 100, cacheTimeout: -1 };
    this.chain = new JsonRpcProvider(this.#url, CHAIN_ID, options);
    this.#outsider = new NonceManager(this.#outsiderKey.connect(this.chain));
    this.#agent = new Agent({ ca: this.pki.organization.certificatePem, keepAlive: true });
    this.#cleanUps.push(
      () => rmSync(this.hsm.directory, { recursive: true, force: true }),
      () => this.pki.remove(),
      () => this.postgres.stop(),
      () => this.store.close(),
      () => this.chain.destroy(),
      () => Promise.all(this.gateways.map((gateway) => gateway.stop())),
      () => this.#agent.destroy(),
    );
    if (this.tenancy) await issueGatewayCertificate(this.pki, this.tenancy.organization);
    this.tenancy?.consent();
    this.#write(policiesDocument([]));
    this.declareIssuers(this.issuer.config!);
    await this.store.whenReady();
    await Promise.all([0, 1].map((index) => this.#startGateway(index)));
    const pin = readFileSync(this.hsm.pinFile, 'utf8').trim();
    const users = await TestUsers.bootstrap(this.port(0), this.pki, this.issuer.token, pin);
    this.#users = users;
    this.#sessions.set('adele', users.administrator.session);
    const enrol = async (user: User, index: number) =>
      this.#sessions.set(user, (await users.enrol(user, SCOPES, this.port(index % 2))).session);
    await Promise.all((['alice', 'bob', 'carol', 'dave'] as const).map(enrol));
  }

  async stop(): Promise<void> {
    for (const cleanUp of this.#cleanUps.reverse()) await cleanUp();
  }

  async #startChain(): Promise<string> {
    if (binary === undefined) {
      const chain = await startConsistentAnvil(() => this.#isStalled);
      this.#cleanUps.push(() => chain.stop());
      return chain.url;
    }
    if (this.priced) {
      this.#cleanUps.push(() => this.priced!.stop());
      return this.priced.start(binary, this.#outsiderKey.address);
    }
    const network = await LocalNetwork.start(binary, { validators: 1, extraArgs: ['--http.api', HTTP_API] });
    this.#cleanUps.push(() => network.remove());
    await network.until('block 1', 60, async () => (await network.blockNumber(network.nodes[0]!)) >= 1);
    return `http://127.0.0.1:${network.nodes[0]!.httpPort}`;
  }

  /** Stops sealing blocks. The node keeps its pool, and still responds. */
  async stall(): Promise<void> {
    this.#isStalled = true;
    if (binary !== undefined) await this.chain.send('miner_stop', []);
  }

  /** Waits until the stalled chain's head is so old that the send window is 64. */
  async untilHalted(): Promise<void> {
    await until(async () => Date.now() / 1000 - (await this.chain.getBlock('latest'))!.timestamp > 10.5);
  }

  async resume(): Promise<void> {
    this.#isStalled = false;
    if (binary !== undefined) await this.chain.send('miner_start', []);
  }

  async #startGateway(index: number, url = this.#url): Promise<void> {
    const name = `node-${index}`;
    const signer = tokenSigner(this.hsm, {
      accounts: this.#keys.map((key) => {
        const { id, address } = this.hsm.record.keys.find((held) => held.name === key.name)!;
        return { ...key, address, keyId: id };
      }),
      ...(this.signerName && { name: this.signerName }),
      database: this.#database ?? this.postgres.config,
      policiesFile: this.pki.file('policies.json'),
    });
    signer.hsm.softhsm = { ...signer.hsm.softhsm!, directory: `${this.hsm.directory}/${name}` };
    const { organization = 'alpha', host, ports = [] } = this.tenancy ?? {};
    const config = testConfig(this.pki, {
      node: { name, namespace: 'demo-alpha', organization, consortium: 'demo', role: 'Member' },
      issuers: this.issuer.config,
      upstream: { http: this.members?.[index] ?? url },
      ...(this.members && { doorsFile: this.pki.file('doors.json') }),
      ...(host && { upstream: null, doorsFile: nameHost(this.pki, host, ports), ledger: { enabled: false } }),
      limits: { requestsPerSecond: 1_000, burst: 1_000 },
      ledger: { enabled: this.hasLedger },
      signer,
    });
    if (this.signsReports)
      config.signer!.service = serviceOf(this.hsm, config.signer!.hsm, `${this.hsm.directory}/${name}-service`);
    if (this.spawns) return this.#spawnGateway(index, config);
    const issuersFile = this.pki.file(`issuers-${index}/issuers.json`);
    this.gateways[index] = await startGateway(config, log, { issuersFile, ...(!this.follows && { ledger: false }) });
  }

  async #spawnGateway(index: number, config: GatewayConfig): Promise<void> {
    const kept = this.members && this.gateways[index]?.ports;
    const ports = kept || { door: await freePort(), ops: await freePort(), probes: 0 };
    const child = spawnGateway({ ...config, listen: listeners(ports.door, ports.ops) }, this.pki, {});
    this.gateways[index] = {
      ports,
      externalPorts: [],
      get metrics(): never {
        throw new Error('a spawned gateway has its metrics at the ops port');
      },
      stop: () => child.stop('SIGKILL'),
    };
    await poll(async () => (await this.status(index)).ready, { what: config.node.name, timeoutMs: 120_000 });
  }

  /** Kills a spawned gateway with its requests in flight, and starts it again. */
  async killGateway(index: number, whileDown?: () => Promise<unknown>): Promise<void> {
    this.#restarting = index;
    await this.gateways[index]!.stop();
    await whileDown?.();
    await this.#startGateway(index);
    this.#restarting = undefined;
  }

  async restartGateways(): Promise<void> {
    this.#agent.destroy();
    await Promise.all(this.gateways.map((gateway) => gateway.stop()));
    await Promise.all([0, 1].map((index) => this.#startGateway(index)));
    for (const index of [0, 1]) await until(async () => (await this.status(index)).ready);
  }

  /**
   * Restarts the gateways with another database, and only one of them if it is embedded.
   * @param node URL of another node than the chain's own
   */
  async switchDatabase(database: DatabaseConfig, node?: string): Promise<void> {
    this.#database = database;
    this.#agent.destroy();
    await Promise.all(this.gateways.splice(0).map((gateway) => gateway.stop()));
    await Promise.all((database.kind === 'embedded' ? [0] : [0, 1]).map((index) => this.#startGateway(index, node)));
  }

  /** Sets the database of the gateways that start next. */
  useDatabase(database: DatabaseConfig): void {
    this.#database = database;
  }

  /** Writes database.json, as the operator does. */
  expectDatabase(expected: Partial<ExpectedDatabase>): void {
    this.#write(JSON.stringify({ create: false, closed: false, ...expected }), DATABASE_FILE);
  }

  /** Changes `spec.keys`, and restarts `gateways` one at a time. Like a Service, `call` uses the other gateway meanwhile. */
  async rollOut(keys: readonly Key[], gateways: readonly number[] = [0, 1]): Promise<void> {
    this.#keys = keys;
    this.#write(accountsDocument(keys), ACCOUNTS_FILE);
    for (const index of gateways) {
      this.#restarting = index;
      await Promise.allSettled(this.#calls[index]!);
      for (const socket of Object.values(this.#agent.freeSockets).flat()) {
        if (socket?.remotePort === this.port(index)) socket.destroy();
      }
      await this.gateways[index]!.stop();
      await this.#startGateway(index);
      await until(async () => (await this.status(index)).ready);
      this.#restarting = undefined;
    }
  }

  /** The policy that `moveFunds` needs beside the others. */
  movePolicy(tokens: readonly string[], to: KeyName = 'second'): z.input<typeof policy> {
    const recipients = [this.addressOf(to)];
    return { name: 'move', users: [{ subject: 'adele' }], tokens: tokens.map((address) => ({ address, recipients })) };
  }

  /** Empties a key into its successor, also while payments draw on it. */
  async moveFunds(token: string, from: KeyName = 'default', to: KeyName = 'second'): Promise<void> {
    const data = erc20.encodeFunctionData('balanceOf', [this.addressOf(from)]);
    const balance = async (): Promise<bigint> => BigInt(await this.chain.call({ to: token, data }));
    for (let amount = await balance(); amount > 0n; ) {
      const move = { account: from, token, receiver: this.addressOf(to), amount: String(amount), wait: 30 };
      const { status, body, text } = await this.pay('adele', move);
      const isShort = body.reason === 'insufficient_funds';
      if (status >= 300 && !isShort) throw new Error(text);
      amount = isShort ? BigInt(body.balance) - BigInt(body.pending) : await balance();
    }
  }

  /** Returns `gateway`, or the other gateway during its restart. */
  serving(gateway: number): number {
    return gateway === this.#restarting ? 1 - gateway : gateway;
  }

  port(gateway: number): number {
    return this.gateways[gateway]!.ports.door;
  }

  #write(text: string, file = 'policies.json'): void {
    writeFileSync(this.pki.file('policies.new'), text);
    renameSync(this.pki.file('policies.new'), this.pki.file(file));
  }

  /** Replaces the gateways' mounted issuers in one step, as the kubelet does. */
  declareIssuers(issuers: readonly object[], origins: readonly IssuerOrigin[] = [], gateways = [0, 1]): void {
    const directory = mkdtempSync(this.pki.file('mount-'));
    writeFileSync(`${directory}/issuers.json`, JSON.stringify({ issuers }));
    writeFileSync(`${directory}/${ISSUER_ORIGINS_FILE}`, JSON.stringify(origins));
    for (const index of gateways) {
      symlinkSync(directory, this.pki.file('link.new'));
      renameSync(this.pki.file('link.new'), this.pki.file(`issuers-${index}`));
    }
  }

  /** Writes the policies, and returns their version. */
  propose(list: z.input<typeof policy>[], settings?: PolicySettings): string {
    const parsed = list.map((each) => policy.parse({ timeZone: this.#timeZone, ...each }));
    if (settings?.payees) this.#write(JSON.stringify(settings.payees), PAYEES_FILE);
    this.#write(policiesDocument(parsed, settings));
    return policiesHash(parsed, settings);
  }

  /** Returns the version, once both gateways enforce it. */
  async declare(list: z.input<typeof policy>[], settings?: PolicySettings): Promise<string> {
    const version = this.propose(list, settings);
    for (const index of [0, 1]) await until(async () => (await this.status(index)).policies?.hash === version);
    return version;
  }

  async ops(gateway: number, path: string): Promise<Reply> {
    const client = await this.pki.issue(this.pki.operator, OPERATOR_URI);
    return post(this.gateways[gateway]!.ports.ops, this.pki, '', { method: 'GET', path, client });
  }

  async status(gateway: number): Promise<SignerStatus> {
    return (await this.ops(gateway, '/status')).body.signer;
  }

  async headers(
    user: User,
    { key, session, roles = ROLES[user], ...jwt }: CallOptions = {},
  ): Promise<Record<string, string>> {
    const scopes = user === 'adele' ? `${SCOPES} signer:admin audit:read` : SCOPES;
    return {
      authorization: `Bearer ${await this.issuer.token(jwt.subject ?? user, jwt.scopes ?? scopes, { roles })}`,
      ...(session === false ? {} : { 'quorum-session': this.#sessions.get(user)! }),
      ...(key === undefined ? {} : { 'idempotency-key': key }),
    };
  }

  /** Returns the plugin's options for a user with a session. */
  async login(user: User): Promise<string[]> {
    const { authorization, 'quorum-session': session } = await this.headers(user);
    this.#write(authorization!.replace('Bearer ', ''), `${user}.jwt`);
    this.#write(session!, `${user}.session`);
    return [
      ...['--url', `https://localhost:${this.port(0)}`, '--ca-file', this.pki.file('organization-ca.crt')],
      ...['--token-file', this.pki.file(`${user}.jwt`), '--session-file', this.pki.file(`${user}.session`)],
    ];
  }

  /** Sends a GET request if there is no body. */
  async call(user: User, path: string, body?: unknown, options: CallOptions = {}): Promise<Reply> {
    const headers = await this.headers(user, options);
    const method = options.method ?? (body === undefined ? 'GET' : 'POST');
    const gateway = this.serving(options.gateway ?? 0);
    const reply = post(this.port(gateway), this.pki, body ?? '', { method, path, headers, agent: this.#agent });
    this.#calls[gateway]!.add(reply);
    return reply.finally(() => this.#calls[gateway]!.delete(reply));
  }

  pay(user: User, body: object, options?: CallOptions): Promise<Reply> {
    return this.call(user, '/v1/transfers', { wait: 0, ...body }, options);
  }

  async rpc(user: User, method: string, params: unknown[], options?: CallOptions): Promise<Reply['body']> {
    return (await this.call(user, '/', rpc(method, params), options)).body;
  }

  async setEnabled(user: User, enabled: boolean): Promise<void> {
    const [row] = await this.store.query<{ id: string }>('SELECT id FROM users WHERE subject = $1', [user]);
    const reply = await this.call('adele', `/v1/users/${row!.id}/${enabled ? 'enable' : 'disable'}`, '');
    if (reply.status >= 300) throw new Error(reply.text);
    if (!enabled) return;
    const body = { password: 'correct horse battery staple', seconds: 3_600 };
    this.#sessions.set(user, (await this.call(user, '/v1/sessions', body, { session: false })).body.secret);
    await until(async () => (await this.call(user, '/v1/accounts', undefined, { gateway: 1 })).status === 200);
  }

  async deleteUser(user: User): Promise<void> {
    const [row] = await this.store.query<{ id: string }>('SELECT id FROM users WHERE subject = $1', [user]);
    const reply = await this.call('adele', `/v1/users/${row!.id}`, '', { method: 'DELETE' });
    if (reply.status >= 300) throw new Error(reply.text);
  }

  /** Resets the password of a user, or creates a deleted user again. The second gateway learns of it within seconds. */
  async enrolAgain(user: User): Promise<void> {
    this.#sessions.set(user, (await this.#users.enrol(user, SCOPES, this.port(0))).session);
  }

  /** Sends from an account outside the signer, and returns the address of a created contract. */
  async sendFromOutside(to: string | null, data: string, value = 0n): Promise<string> {
    const gasPrice = this.priced?.minimum ?? 0;
    const sent = await this.#outsider.sendTransaction({ to, data, value, gasLimit: 3_000_000, gasPrice, type: 0 });
    return (await sent.wait())!.contractAddress?.toLowerCase() ?? '';
  }

  async fund(address: string, wei: bigint = 10n ** 19n): Promise<void> {
    await this.sendFromOutside(address, '0x', wei);
  }

  /** Sets `spec.geth.minGasPrice`, and returns once both gateways offer it. */
  async declarePrice(wei: bigint): Promise<void> {
    this.#write(String(wei), MIN_GAS_PRICE_FILE);
    for (const gateway of [0, 1])
      await until(async () => (await this.rpc('adele', 'eth_gasPrice', [], { gateway })).result === toQuantity(wei));
  }

  /** Signs a pending transaction's nonce again with eth_signTransaction, sends it past the gateways, and returns its hash. */
  async replaceByHand(hash: string, changes: object = {}): Promise<string> {
    const { from, to, input, nonce, gas } = await this.chain.send('eth_getTransactionByHash', [hash]);
    const fields = { from, to, data: input, nonce, gas, gasPrice: toQuantity(this.priced!.minimum), ...changes };
    const { result } = await this.rpc('adele', 'eth_signTransaction', [fields]);
    return this.chain.send('eth_sendRawTransaction', [result]);
  }

  newTokens(count: number, supply = 1_000_000n): Promise<string[]> {
    const deploy = () => this.sendFromOutside(null, tokenCreation(this.account, supply));
    return Promise.all(Array.from({ length: count }, deploy));
  }

  /** Waits until all signed transactions are mined, and returns the token's transfers from all keys. */
  async transfersOnChain(token: string): Promise<{ to: string; amount: bigint }[]> {
    for (const key of KEYS) {
      const next = await this.nextNonce(key);
      await until(async () => (await this.chain.getTransactionCount(this.addressOf(key))) >= next);
    }
    const topics = erc20.encodeFilterTopics('Transfer', [KEYS.map((key) => this.addressOf(key))]);
    const logs = await this.chain.getLogs({ address: token, topics, fromBlock: 0 });
    return logs.map((each) => erc20.parseLog(each)!.args).map(([, to, amount]) => ({ to: to.toLowerCase(), amount }));
  }

  async nextNonce(key: KeyName = 'default'): Promise<number> {
    const sql = 'SELECT next FROM nonces WHERE address = $1';
    return Number((await this.store.query<{ next: string }>(sql, [this.addressOf(key)]))[0]?.next ?? 0);
  }

  /** Returns the audit entries about a token, oldest first. */
  async entries(token: string): Promise<AuditEntry[]> {
    const rows = await this.store.query<{ entry: string }>(
      "SELECT entry FROM audit WHERE entry::jsonb #>> '{purpose,payment,token}' = $1 ORDER BY entry::jsonb ->> 'time', created_at",
      [token],
    );
    return rows.map(({ entry }) => JSON.parse(entry));
  }
}
