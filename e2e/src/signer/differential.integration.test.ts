/** Sends the same requests to GoQuorum and its gateway. Only docs/reference/methods.md's differences may appear. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { isDeepStrictEqual } from 'node:util';
import { GETH_PATH } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import {
  CHAIN_ID,
  makeIssuer,
  post,
  type Reply,
  rpc,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { DIFFERENCES, type DifferenceId } from '@quorum-operator/tools/generate/method-differences.ts';
import { OFFERED_METHODS } from '@quorum-operator/tools/generate/methods.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { encryptKeystoreJsonSync, getAddress, id, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { LocalTessera } from '../goquorum/local-tessera.ts';
import { type Case, type ChainFixture, casesOf } from './differential-cases.ts';

const binary = process.env.GOQUORUM_BIN;
/** The key of `new MemoryHsm(0)`. Signatures are deterministic, so node and gateway must give the same bytes. */
const wallet = new Wallet(`0x${'1'.padStart(64, '5')}`);

interface Response {
  status: number;
  body: Reply['body'];
}

/** Parses a response. Keeps the digits of IDs above 2^53, and masks values that differ between runs. */
function read(status: number, text: string, { fresh }: Case): Response {
  const masked = text.replace(/"id":(\d{16,})/, '"id":"digits $1"').replace(/"time":"[^"]*"/g, '"time":""');
  const body =
    masked.trim() === ''
      ? undefined
      : JSON.parse(fresh ? masked.replace(/"result":"0x[0-9a-f]+"/, '"result":"0x"') : masked);
  return { status, body };
}

const textOf = (body: unknown) => (typeof body === 'string' ? body : JSON.stringify(body));

/** Removes the two differences that apply to every error at `/`, and records them in `observed`. */
function withoutReleasedShapes({ status, body }: Response, observed: Set<DifferenceId>): Response {
  if (typeof body?.error?.data?.reason !== 'string') return { status, body };
  observed.add('errorData');
  if (status !== 200) observed.add('httpStatus');
  const { data: _, ...error } = body.error;
  return { status: 200, body: { ...body, error } };
}

describe.skipIf(!binary)('the gateway and GoQuorum (GOQUORUM_BIN)', { timeout: 600_000 }, () => {
  const agent = new Agent({ keepAlive: true });
  const sockets = new Map<string, WebSocket>();
  let pki: TestPki;
  let tesseras: LocalTessera[] = [];
  let network: LocalNetwork;
  let gateway: RunningGateway;
  let nodeUrl: string;
  let token: string;
  let fixture: ChainFixture;

  const atNode = (method: string, ...params: unknown[]) =>
    network.call<Reply['body']>(network.nodes[0]!, method, params);
  const http = (path: string, body: unknown) => post(gateway.ports.door, pki, body, { token, path, agent });
  const atGateway = async (method: string, ...params: unknown[]) => {
    const { result, error } = (await http('/', rpc(method, params))).body;
    expect(error).toBeUndefined();
    return result;
  };

  async function mined(fields: object) {
    const hash = await atGateway('eth_sendTransaction', { from: wallet.address, ...fields });
    await until(async () => (await atNode('eth_getTransactionReceipt', hash)) !== null);
    return atNode('eth_getTransactionReceipt', hash);
  }

  async function startNetwork(): Promise<void> {
    const [keystore, passwordFile] = [pki.file('keystore'), pki.file('password')];
    mkdirSync(keystore);
    writeFileSync(passwordFile, 'only-here');
    const { address, privateKey } = wallet;
    writeFileSync(
      `${keystore}/account`,
      encryptKeystoreJsonSync({ address, privateKey }, 'only-here', { scrypt: { N: 2 } }),
    );
    tesseras = await LocalTessera.pair(['alpha-tessera', 'bravo-tessera']);
    const unlocked = { keystore, address, passwordFile };
    network = await LocalNetwork.start(binary!, {
      validators: 1,
      tracing: true,
      transactionManager: tesseras[0]!,
      unlocked,
    });
    await network.until('block 1', 90, async () => (await network.blockNumber(network.nodes[0]!)) >= 1);
  }

  async function startTestGateway(): Promise<void> {
    const [issuer, hsm, { httpPort, wsPort }, { name, url, tls }] = [
      await makeIssuer(),
      new MemoryHsm(0),
      network.nodes[0]!,
      tesseras[0]!,
    ];
    nodeUrl = `http://127.0.0.1:${httpPort}`;
    token = await issuer.token('alice', OFFERED_METHODS.map((method) => `rpc://${method}`).join(' '), {
      exp: Math.floor(Date.now() / 1000) + 3_000,
    });
    const config = testConfig(pki, {
      issuers: issuer.config,
      upstream: { http: nodeUrl, ws: `ws://127.0.0.1:${wsPort}` },
      tessera: { name, url, tls },
      tracing: { timeoutSeconds: 60, concurrency: 2 },
      limits: { requestsPerSecond: 100_000, burst: 100_000 },
      // GoQuorum sends with the same key, which would otherwise freeze the account.
      signer: testSigner({ ...hsm.account, address: getAddress(hsm.account.address), usedElsewhere: true }),
    });
    gateway = await startGateway(config, pino({ level: 'silent' }), { hsm, ledger: false });
    await until(async () => 'result' in (await http('/', rpc('eth_sign', [wallet.address, '0x00']))).body);
    for (const path of ['/', GETH_PATH]) {
      const options = { ca: pki.organization.certificatePem, headers: { authorization: `Bearer ${token}` } };
      sockets.set(path, new WebSocket(`wss://localhost:${gateway.ports.door}${path}`, options));
      await once(sockets.get(path)!, 'open');
    }
  }

  beforeAll(async () => {
    pki = await TestPki.create();
    await startNetwork();
    await startTestGateway();
    const data = tokenCreation(wallet.address, 1_000n);
    const [open, hidden, loop] = await Promise.all([
      mined({ data }),
      mined({ data, privateFor: [] }),
      mined({ data: '0x5b600056', gas: '0x80000' }),
    ]);
    const fields = { type: 0, to: wallet.address, gasLimit: 30_000, nonce: 0 };
    fixture = {
      from: wallet.address,
      token: open.contractAddress,
      privateToken: hidden.contractAddress,
      hash: open.transactionHash,
      raw: await atNode('eth_getRawTransactionByHash', open.transactionHash),
      block: open.blockNumber,
      blockHash: open.blockHash,
      privateHash: hidden.transactionHash,
      loopHash: loop.transactionHash,
      rawWithPrice: await new Wallet(id('other')).signTransaction({ ...fields, chainId: CHAIN_ID, gasPrice: 1 }),
      rawPrivate: await wallet.signTransaction({ ...fields, chainId: 1, gasPrice: 0 }),
    };
  }, 300_000);
  afterAll(async () => {
    agent.destroy();
    for (const socket of sockets.values()) socket.terminate();
    await gateway?.stop();
    await network?.remove();
    for (const tessera of tesseras) tessera.remove();
    pki?.remove();
  }, 60_000);

  const transports: Record<string, (path: string, one: Case) => Promise<Response>> = {
    async singly(path, one) {
      const { status, text } = await http(path, textOf(one.body));
      return read(status, text, one);
    },
    async 'in a batch'(path, one) {
      const { status, text } = await http(path, [one.body]);
      return read(status, text.slice(1, -1), one);
    },
    async 'over a WebSocket'(path, one) {
      sockets.get(path)!.send(textOf(one.body));
      return read(200, String((await once(sockets.get(path)!, 'message'))[0]), one);
    },
  };

  async function direct(one: Case): Promise<Response> {
    const response = await fetch(nodeUrl, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: textOf(one.body),
    });
    return read(response.status, await response.text(), one);
  }

  test('filters report the same changes', async () => {
    const create = (call: typeof atNode) =>
      Promise.all([
        call('eth_newFilter', { fromBlock: '0x0' }),
        call('eth_newPendingTransactionFilter'),
        call('eth_newBlockFilter'),
      ]);
    const [ofNode, ofGateway] = [await create(atNode), await create(atGateway)];
    const data = tokenCreation(wallet.address, 1n);
    const receipts = [await mined({ data }), await mined({ data, privateFor: [] })];
    const changes = (call: typeof atNode, ids: string[]) =>
      Promise.all(ids.map((one) => call('eth_getFilterChanges', one)));
    const [logs, pending, blocks] = await changes(atGateway, ofGateway);
    expect(pending).toEqual(receipts.map(({ transactionHash }) => transactionHash));
    expect(logs).toHaveLength(2);
    expect(blocks).toEqual(expect.arrayContaining(receipts.map(({ blockHash }) => blockHash)));
    // geth fills its filters from events, a moment after the block.
    const received: unknown[][] = [[], [], []];
    const collected = async () => {
      for (const [at, items] of (await changes(atNode, ofNode)).entries()) received[at]!.push(...items);
      return received;
    };
    await expect.poll(collected, { timeout: 60_000 }).toEqual([logs, pending, expect.arrayContaining(blocks)]);
    expect(await atGateway('eth_getFilterLogs', ofGateway[0])).toEqual(await atNode('eth_getFilterLogs', ofNode[0]));
  });

  test('every observed difference is documented, and every documented one is observed', async () => {
    const observed = new Set<DifferenceId>();
    const faults: string[] = [];
    for (const one of casesOf(fixture)) {
      for (const path of ['/', GETH_PATH]) {
        for (const transport of one.alone ? ['singly'] : Object.keys(transports)) {
          const fault = await compare(one, path, transport, observed);
          if (fault !== undefined) faults.push(`${textOf(one.body).slice(0, 260)} at ${path} ${transport}: ${fault}`);
        }
      }
    }
    expect(faults).toEqual([]);
    expect([...observed].sort()).toEqual(Object.keys(DIFFERENCES).sort());
  });

  /** Returns a description of any undocumented difference. */
  async function compare(
    one: Case,
    path: string,
    transport: string,
    observed: Set<DifferenceId>,
  ): Promise<string | undefined> {
    const expected = await direct(one);
    const received = await transports[transport]!(path, one);
    const actual = path === '/' ? withoutReleasedShapes(received, observed) : received;
    const { differs } = one;
    const declared = differs !== undefined && (DIFFERENCES[differs.id].only ?? path) === path;
    if (isDeepStrictEqual(actual, expected) && !(declared && path === GETH_PATH && transport === 'singly'))
      return undefined;
    if (path === GETH_PATH && typeof received.body?.error?.data === 'object') return 'error.data is an object';
    if (declared && differs.gives.test(JSON.stringify(received.body)) && !isDeepStrictEqual(actual, expected)) {
      const sameCode = expected.body?.error?.code === actual.body?.error?.code && expected.status === actual.status;
      if (differs.id !== 'wording' || sameCode) return void observed.add(differs.id);
    }
    // Retry if a block or a transaction arrived between the two requests.
    if (!declared && !isDeepStrictEqual(await direct(one), expected)) return compare(one, path, transport, observed);
    return `GoQuorum ${JSON.stringify(expected).slice(0, 300)}, gateway ${JSON.stringify(received).slice(0, 400)}`;
  }
});
