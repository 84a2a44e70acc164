/** An organization of the growth benchmark: a chain, a signing gateway, its database and its users. */
import { randomBytes, randomInt } from 'node:crypto';
import { createWriteStream, mkdirSync, writeFileSync } from 'node:fs';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { policy } from '@quorum-operator/common/api/policies.ts';
import type { DatabaseConfig, GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import type { Store } from '@quorum-operator/signer-sidecar/adapters/store/store.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { nodeUri } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { silent } from '@quorum-operator/signer-sidecar/test/ledger/ledger-fixture.ts';
import type { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { serviceOf, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { getCreateAddress } from 'ethers';
import type { TokenChain } from '../gateway/chain.ts';
import type { TestBed } from '../gateway/test-bed.ts';
import { type Gateway, startGateway } from '../gateway-process.ts';
import type { Reading } from './probe.ts';
import { fillIn, parseStep, type Step } from './step.ts';

export type DatabaseKind = DatabaseConfig['kind'];
type Tokens = Record<'token' | 'rareToken' | 'oddToken' | 'privateToken', string>;

/** The observer waits for this block, so that the ledger has only generated blocks. */
export const LEDGER_START = 1e9;

const USER = 'rpc://eth_*';
const ADMINISTRATOR = `${USER} signer:admin`;
/** Scopes and roles. Paula makes nearly all payments and Anna approves them. Rita makes and approves a few. */
const USERS: Record<string, readonly [scope: string, ...roles: string[]]> = {
  alice: [ADMINISTRATOR, 'creator'],
  adele: [ADMINISTRATOR],
  aaron: [ADMINISTRATOR],
  paula: [USER, 'payer'],
  anna: [USER, 'approver'],
  rita: [USER, 'payer', 'treasurer'],
  guest: [USER],
  erp: ['signer:payments:read audit:read ledger:read ledger:admin reports:sign'],
};

function policiesFor({ token, rareToken, oddToken, privateToken }: Tokens): string {
  const rules = (address: string, role: string) => ({
    ...{ address, confirmedPayees: true, maxPerDay: String(10n ** 15n), maxPerUserAndDay: String(10n ** 15n) },
    ...{ approval: { above: '999999999', roles: [role] }, mint: {} },
  });
  const tokens = [rules(token, 'approver'), rules(rareToken, 'treasurer'), rules(oddToken, 'approver')];
  const calls = { receivers: [oddToken], selectors: ['setDecimals(uint8)'], callApproval: { roles: ['approver'] } };
  const list = [
    // startGateway waits for a signature of this user.
    { name: 'start', users: [{ subject: 'alice' }], methods: ['eth_signTransaction'] },
    { name: 'payments', roles: ['payer'], tokens },
    { name: 'calls', roles: ['payer'], ...calls },
    { name: 'private', roles: ['payer'], privateTransactions: true, tokens: [rules(privateToken, 'approver')] },
    { name: 'creation', roles: ['creator'], privateTransactions: true, contractCreation: true, receivers: [oddToken] },
  ];
  return policiesDocument(
    list.map((each) => policy.parse(each)),
    { selfServicePayees: true },
  );
}

function configure(config: GatewayConfig, token: TestToken, tokens: Tokens): GatewayConfig {
  writeFileSync(config.signer!.policiesFile, policiesFor(tokens));
  const service = serviceOf(token, config.signer!.hsm, join(token.directory, 'service'));
  const ledger = { ...config.ledger, startBlock: LEDGER_START };
  return { ...config, ledger, signer: { ...config.signer!, service } };
}

/** Creates an empty database. Its Postgres counts the blocks that statements read. */
export async function newDatabase(
  testBed: TestBed,
  kind: DatabaseKind,
  directory: string,
): Promise<{ config: DatabaseConfig; postgres?: TestPostgres }> {
  if (kind === 'embedded') {
    mkdirSync(directory);
    return { config: { kind, directory } };
  }
  const postgres = await testBed.postgres();
  await postgres.sql('ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements');
  await postgres.kill();
  await postgres.run();
  await postgres.sql('CREATE EXTENSION pg_stat_statements');
  return { config: postgres.config, postgres };
}

export class Organization {
  /** What a step's `{name}` stands for. */
  readonly values: Record<string, unknown>;
  readonly chain: TokenChain;
  readonly gateway: Gateway;
  readonly postgres: TestPostgres | undefined;
  readonly store: Store;
  readonly #agent: https.Agent;
  readonly #socketPath: string;
  readonly #jwts = new Map<string, string>();

  private constructor(
    testBed: TestBed,
    chain: TokenChain,
    gateway: Gateway,
    socketPath: string,
    tokens: Tokens,
    postgres?: TestPostgres,
  ) {
    this.chain = chain;
    this.gateway = gateway;
    this.postgres = postgres;
    this.values = { ...tokens, alice: { secret: gateway.session } };
    this.#agent = new https.Agent({ ca: gateway.endpoint.ca, keepAlive: true });
    testBed.defer(() => this.#agent.destroy());
    this.#socketPath = socketPath;
    const query: Store['query'] = (sql, parameters = []) => this.#askProbe([sql, parameters]);
    this.store = postgres
      ? testBed.adopt(new PostgresStore(postgres.config, silent, { queryTimeoutMs: 600_000 }), (store) => store.close())
      : ({ kind: 'embedded', query, whenReady: async () => {} } as Store);
  }

  static async start(testBed: TestBed, kind: DatabaseKind): Promise<Organization> {
    const token = await testBed.token();
    const { address } = token.record.keys[0]!;
    const { config: database, postgres } = await newDatabase(testBed, kind, join(token.directory, 'database'));
    const { folder, ...tessera } = await testBed.tessera();
    const chain = await testBed.chain({ [address]: 0 }, true, {
      blockPeriodSeconds: 1,
      transactionManager: { url: tessera.url, folder },
      // Gas is free, but a replacement may offer a price.
      gasHasPrice: true,
      alloc: { [address]: { balance: String(10n ** 18n) } },
      extraArgs: ['--http.api', 'eth,net,web3,txpool,istanbul,admin,miner'],
    });
    const codeOf = (behaviour: 'standard' | 'queued') => oddTokenCreation(behaviour, address, 10n ** 18n);
    const tokens = {
      token: await chain.send({ data: codeOf('standard'), gas: 3_000_000n }),
      oddToken: await chain.send({ data: codeOf('queued'), gas: 3_000_000n }),
      rareToken: chain.contract,
      privateToken: getCreateAddress({ from: address, nonce: 0 }).toLowerCase(),
    };
    const socket = join(token.directory, 'probe');
    const gateway = await startGateway({
      ...{ token, database, upstream: chain.upstream, receiver: chain.contract, logLevel: 'info' },
      nodeFlags: ['--import', new URL(`probe.ts?socket=${socket}`, import.meta.url).href],
      prepare: async (config) => configure({ ...config, tessera }, token, tokens),
    });
    testBed.defer(() => gateway.stop());
    const organization = new Organization(testBed, chain, gateway, socket, tokens, postgres);
    await organization.store.whenReady();
    await organization.send(['alice POST /v1/calls', { code: codeOf('standard'), privateFor: [], wait: 30 }]);
    return organization;
  }

  async #askProbe<Result>(question: unknown[]): Promise<Result> {
    const response = await exchange({ socketPath: this.#socketPath, method: 'POST' }, JSON.stringify(question));
    const answer = await text(response);
    if (response.statusCode !== 200) throw new Error(`${answer}: ${question[0]}`);
    return JSON.parse(answer);
  }

  read(): Promise<Reading> {
    return this.#askProbe([]);
  }

  /** Draws the values that must differ between two runs of a flow. */
  draw(): void {
    const digits = randomInt(10_000, 100_000);
    const unique = randomBytes(5).toString('hex');
    const payee = (this.values.payees as string[] | undefined)?.[randomInt(10)];
    const newAddress = `0x${randomBytes(20).toString('hex')}`;
    Object.assign(this.values, { unique, digits, small: digits, large: 1e9 + digits, payee, newAddress });
  }

  async run(steps: readonly Step[], times = 1): Promise<void> {
    for (let time = 0; time < times; time += 1) {
      this.draw();
      for (const step of steps) await this.send(step);
    }
  }

  /** @returns the length of the answer */
  async send(step: Step): Promise<number> {
    const { user, method, path, status, name } = parseStep(step);
    const subject = user === 'guest' ? `guest-${this.values.unique}` : user;
    const [scope, ...roles] = USERS[user]!;
    if (!this.#jwts.has(subject))
      this.#jwts.set(subject, await this.gateway.token(subject, scope, { roles, exp: Date.now() / 1_000 + 3_600 }));
    const { secret } = (this.values[user] ?? {}) as { secret?: string };
    const headers = {
      authorization: `Bearer ${this.#jwts.get(subject)}`,
      'content-type': 'application/json',
      ...(secret && { 'quorum-session': secret }),
    };
    const response = await exchange(
      { agent: this.#agent, port: this.gateway.port, method, path: fillIn(path, this.values), headers },
      step[1] && fillIn(JSON.stringify(step[1]), this.values),
    );
    const answer = await text(response);
    if (status === undefined ? response.statusCode! >= 300 : response.statusCode !== status)
      throw new Error(`${step[0]}: ${response.statusCode} ${answer.slice(0, 600)}`);
    if (name !== undefined) this.values[name] = JSON.parse(answer);
    return answer.length;
  }

  /** Downloads the database as a backup does. @returns its length */
  async dump(file: string): Promise<number> {
    const { pki, opsPort: port } = this.gateway;
    const { certificatePem: cert, keyPem: key } = await pki.issue(pki.organization, nodeUri('backup'));
    const response = await exchange({ agent: this.#agent, cert, key, port, path: '/backup/database' });
    if (response.statusCode !== 200) throw new Error(`the dump was refused: ${await text(response)}`);
    const output = createWriteStream(file);
    await pipeline(response, output);
    return output.bytesWritten;
  }
}

function exchange(options: https.RequestOptions, body?: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) =>
    (options.socketPath ? http : https)
      .request({ host: '127.0.0.1', ...options }, resolve)
      .on('error', reject)
      .end(body),
  );
}
