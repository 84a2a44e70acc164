/** Bad input must get a clean, timely error and never a signature. The variables CASES and SEED select cases. */

import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import { Agent, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import fc from 'fast-check';
import { exportJWK, SignJWT } from 'jose';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  AUDIENCE,
  ISSUER,
  makeIssuer,
  post,
  rpc,
  TestPki,
  type TokenMaker,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import type { AccountHsm } from '../../adapters/hsm/types.ts';
import { CredentialError, type CredentialOp, type CredentialRequest } from '../../adapters/sealing/types.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const CASES = Number(process.env.CASES ?? 10_000);
const SEED = Number(process.env.SEED ?? 20_260_605);
const AT_ONCE = 24;
const HANG_MS = 30_000;
const MAX_BODY = 65_536;
/** Refusals are rate-limited per address, so the cases are spread over many loopback addresses. */
const ADDRESSES = 200;

const log = pino({ level: 'silent' });
let pki: TestPki;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let geth: Server;
let store: EmbeddedStore;
let gateway: RunningGateway;
let good: string;
/** JWT with the admin scope, but without an administrator's session. */
let admin: string;
let gatewayConfig: (hsm: MemoryHsm) => GatewayConfig;
const quiet = { intervalMs: 1e6, graceSeconds: 1e6, resendSeconds: 1e6, giveUpSeconds: 1e6 };
const hsm = new MemoryHsm(3);
const sent: string[] = [];

/** Stand-in for geth that accepts transactions, so that only the gateway keeps bad input from being signed. */
function fakeGeth(): Server {
  const facts: Record<string, unknown> = {
    eth_gasPrice: '0x0',
    eth_getBlockByNumber: {
      number: '0x1',
      timestamp: `0x${Math.floor(Date.now() / 1000).toString(16)}`,
      gasLimit: '0x3938700',
    },
    eth_blockNumber: '0x1',
    eth_getTransactionCount: '0x0',
    eth_estimateGas: '0x5208',
    eth_getBalance: '0xffffffffffffffffffff',
    eth_getTransactionReceipt: null,
    eth_syncing: false,
    net_version: '83210',
  };
  const rpcResponse = ({ id, method, params }: { id: unknown; method: string; params: unknown }) => {
    if (JSON.stringify(params).includes('"wrong"')) {
      return { jsonrpc: '2.0', id, error: { code: -32602, message: 'invalid argument 0' } };
    }
    if (method === 'eth_sendRawTransaction') {
      sent.push(method);
      return { jsonrpc: '2.0', id, result: `0x${'00'.repeat(32)}` };
    }
    if (method in facts) return { jsonrpc: '2.0', id, result: facts[method] };
    return { jsonrpc: '2.0', id, error: { code: -32602, message: 'invalid argument 0' } };
  };
  return createServer(async (incoming, response) => {
    let text = '';
    for await (const chunk of incoming) text += chunk;
    if (text === '') {
      response.writeHead(404).end();
      return;
    }
    const body = JSON.parse(text);
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(Array.isArray(body) ? body.map(rpcResponse) : rpcResponse(body)));
  });
}

beforeAll(async () => {
  [pki, issuer] = await Promise.all([TestPki.create(), makeIssuer()]);
  geth = fakeGeth().listen(0, '127.0.0.1');
  await until(() => geth.listening);
  const url = `http://127.0.0.1:${(geth.address() as AddressInfo).port}`;
  store = new EmbeddedStore('memory://', log);
  gatewayConfig = ({ account }) =>
    testConfig(pki, {
      issuers: issuer.config,
      upstream: { http: url, ws: url.replace('http', 'ws') },
      limits: { requestsPerSecond: 100_000, burst: 100_000, maxBodyBytes: MAX_BODY, maxBatch: 20 },
      signer: testSigner(account),
    });
  gateway = await startGateway(gatewayConfig(hsm), log, { hsm, store, repair: quiet, checkpoints: noCheckpoints });
  await store.whenReady();
  const everything =
    'rpc://eth_* rpc://net_* rpc://web3_* rpc://eth_sign rpc://personal_sign rpc://eth_signTypedData_v4';
  good = await issuer.token('alice', everything);
  admin = await issuer.token('alice', 'rpc://eth_* signer:admin');
  await until(async () => (await transfer()).body.reason !== 'database_unavailable', undefined, 60_000);
});
afterAll(async () => {
  await gateway?.stop();
  geth?.close();
  pki?.remove();
});

const transfer = () =>
  post(
    gateway.ports.door,
    pki,
    { amount: '0', receiver: `0x${'11'.repeat(20)}` },
    { path: '/v1/transfers', token: good },
  );

interface Case {
  name: string;
  /** Defaults to the gateway that signs without a session. */
  at?: RunningGateway;
  method?: string;
  path?: string;
  body?: string | Buffer;
  headers?: Record<string, string | string[]>;
  /** Defaults to a valid token. Null sends none. */
  token?: string | null;
}

interface Reply {
  status: number;
  type: string;
  text: string;
}

const agents = Array.from({ length: ADDRESSES }, () => new Agent({ keepAlive: true, maxSockets: 2 }));

function send(index: number, one: Case): Promise<Reply> {
  const { at: target = gateway, method = 'POST', path = '/', body = '', headers = {}, token } = one;
  const at = index % ADDRESSES;
  const authorization = token === null ? {} : { authorization: `Bearer ${token ?? good}` };
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('no answer: the door hangs')), HANG_MS);
    const outgoing = request(
      {
        host: '127.0.0.1',
        localAddress: `127.0.1.${at + 1}`,
        servername: 'localhost',
        port: target.ports.door,
        path,
        method,
        agent: agents[at]!,
        ca: pki.organization.certificatePem,
        headers: {
          'content-type': 'application/json',
          'content-length': Buffer.byteLength(body),
          ...authorization,
          ...headers,
        },
      },
      async (response) => {
        const chunks: Buffer[] = [];
        try {
          for await (const chunk of response) chunks.push(chunk as Buffer);
        } catch (error) {
          reject(error);
          return;
        } finally {
          clearTimeout(timer);
        }
        const type = String(response.headers['content-type'] ?? '');
        resolve({ status: response.statusCode!, type, text: Buffer.concat(chunks).toString() });
      },
    );
    outgoing.on('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    outgoing.end(body);
  });
}

const secrets = () => [good, admin];

/** Describes what is wrong with a response, or returns undefined for a clean error. */
function fault({ status, type, text }: Reply): string | undefined {
  if (status >= 500) return `status ${status}`;
  if (text.length > 20_000) return 'an answer that long';
  if (secrets().some((secret) => text.includes(secret))) return 'a token in the answer';
  if (/\n\s+at |node_modules|\.ts:\d|undefined|\[object/.test(text)) return 'innards in the answer';
  const body = parseJson(text);
  if (body === undefined) return 'no JSON';
  if (type === 'application/problem+json') return problemFault(status, body as Record<string, unknown>);
  if (type !== 'application/json') return `content type ${type}`;
  if (Array.isArray(body)) return body.map(rpcFault).find((found) => found !== undefined);
  return rpcFault(body);
}

function problemFault(status: number, body: Record<string, unknown>): string | undefined {
  if (status < 400 || body.status !== status) return `status ${status} in a problem of ${body.status}`;
  const fields = [body.type, body.title, body.reason, body.action];
  return fields.every((field) => typeof field === 'string' && field !== '') ? undefined : 'an incomplete problem';
}

function rpcFault(rpcResponse: unknown): string | undefined {
  const { error, result } = rpcResponse as {
    error?: { code: unknown; message: unknown; data?: Record<string, unknown> };
    result?: unknown;
  };
  if (result !== undefined) return 'a result';
  if (error === undefined) return 'neither result nor error';
  if (typeof error.code !== 'number' || typeof error.message !== 'string') return 'an incomplete error';
  if (error.message === 'invalid argument 0') return undefined; // geth's own error.
  const { reason, action } = error.data ?? {};
  if (typeof reason !== 'string' || typeof action !== 'string') return 'an error that does not say what to do';
  return reason === 'internal' ? 'an internal error' : undefined;
}

async function sendAll(cases: Case[]): Promise<void> {
  const faults: string[] = [];
  let next = 0;
  const worker = async () => {
    while (next < cases.length && faults.length < 5) {
      const index = next;
      next += 1;
      const one = cases[index]!;
      const found = await send(index, one).then(
        (reply) => {
          const problem = fault(reply);
          return problem === undefined ? undefined : `${problem}: ${reply.status} ${reply.text.slice(0, 300)}`;
        },
        (error: Error) => `${error.message}`,
      );
      if (found !== undefined) faults.push(`${one.name}: ${found} | ${describeCase(one)}`);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  expect(faults, `SEED=${SEED}`).toEqual([]);
  await expectNothingSigned();
}

/** On failure, the latest audit entries show what was signed. */
async function expectNothingSigned(): Promise<void> {
  expect(hsm.signed, await lastEntry()).toBe(expectedSignatures);
}

const describeCase = ({ method, path, headers, body }: Case) =>
  JSON.stringify({ method, path, headers, body: body?.toString().slice(0, 400) }).slice(0, 800);

const account = () => hsm.account.address;
const to = `0x${'11'.repeat(20)}`;

/** Values of the wrong type or size for a hex string. */
const wrongValue: fc.Arbitrary<unknown> = fc.oneof(
  fc.constantFrom<unknown>(
    -1,
    1.5,
    true,
    [],
    {},
    '',
    '0x',
    '0xg',
    '1',
    '-0x1',
    '0x-1',
    '0x00',
    '0x0x1',
    '١',
    '0X1',
    ' 0x1',
    '0x1 ',
  ),
  fc.constantFrom<unknown>(
    `0x${'f'.repeat(65)}`,
    `0x${'f'.repeat(5_000)}`,
    '9'.repeat(5_000),
    'NaN',
    'Infinity',
    '1e18',
    `0x1${'0'.repeat(64)}`,
  ),
  fc.integer({ min: -(2 ** 31), max: -1 }),
  fc.array(fc.integer(), { maxLength: 3 }),
  fc.dictionary(fc.string({ maxLength: 5 }), fc.string({ maxLength: 5 }), { maxKeys: 3 }),
  fc.string({ minLength: 1, maxLength: 40 }).map((text) => `x${text}`),
);

/** Whether an otherwise invalid value is valid for this field. */
const isGood = (field: string, value: unknown) =>
  ((value === '0x' || value === '') && (field === 'data' || field === 'input')) ||
  (value === '0x00' && field === 'type');

const wrongTransaction: fc.Arbitrary<unknown> = fc
  .record({
    field: fc.constantFrom(
      'from',
      'to',
      'gas',
      'gasPrice',
      'value',
      'nonce',
      'data',
      'input',
      'chainId',
      'type',
      'accessList',
      'more',
      'FROM',
      '__proto__',
      'privateFor',
    ),
    value: wrongValue,
  })
  .map(({ field, value }) => {
    const wrong =
      field === 'accessList' || field === 'privateFor' ? [value, [value]] : isGood(field, value) ? 1 : value;
    const transaction: Record<string, unknown> = { from: account(), to, value: '0x0', gas: '0x5208', nonce: '0x0' };
    return {
      ...JSON.parse(JSON.stringify(transaction)),
      ...JSON.parse(`{${JSON.stringify(field)}:${JSON.stringify(wrong)}}`),
    };
  });

const signingCall: fc.Arbitrary<{ method: string; params: unknown }> = fc
  .oneof(
    fc.record({
      method: fc.constantFrom('eth_sendTransaction', 'eth_signTransaction'),
      params: wrongTransaction.map((one) => [one]),
    }),
    fc.record({
      method: fc.constantFrom(
        'eth_sendTransaction',
        'eth_signTransaction',
        'eth_sign',
        'personal_sign',
        'eth_signTypedData_v4',
      ),
      params: fc.oneof(
        fc.array(wrongValue, { maxLength: 4 }),
        fc.dictionary(fc.string({ maxLength: 4 }), wrongValue, { maxKeys: 3 }),
      ),
    }),
    fc.record({
      method: fc.constant('eth_signTypedData_v4'),
      params: fc
        .anything({ maxDepth: 3, withNullPrototype: false })
        .map((typed) => [account(), { types: typed, primaryType: 'A', domain: typed, message: typed }]),
    }),
    fc.record({
      method: fc.constantFrom(
        'eth_sendRawTransaction',
        'eth_sendRawPrivateTransaction',
        'eth_call',
        'eth_getLogs',
        'eth_estimateGas',
      ),
      params: fc
        .array(fc.oneof(wrongValue, fc.constant(`0x${'f8'.repeat(60)}`)), { maxLength: 3 })
        .map((params) => [{ wrong: 1 }, ...params]),
    }),
    fc.record({
      method: fc.oneof(
        fc.constantFrom(
          'personal_unlockAccount',
          'admin_addPeer',
          'debug_traceTransaction',
          'miner_start',
          'eth_sendtransaction',
          'ETH_SENDTRANSACTION',
          'eth_sendTransaction ',
          'eth_submitWork',
        ),
        fc.string({ minLength: 1, maxLength: 200 }).map((name) => `x${name}`),
      ),
      params: fc.constant([{ from: '0x', to }]),
    }),
  )
  .map(({ method, params }) => ({ method, params: params ?? [] }));

const call = signingCall.map(({ method, params }) => rpc(method, params));

const wrongCall: fc.Arbitrary<unknown> = fc.oneof(
  fc.constantFrom('jsonrpc', 'id', 'method').chain((field) =>
    fc.constantFrom<unknown>(null, 1.5, {}, [], true, undefined, '', 'x'.repeat(300)).map((value) => ({
      jsonrpc: '2.0',
      id: 1,
      method: 'eth_sendTransaction',
      params: [{ from: account(), to, value: 'wrong' }],
      [field]: value,
    })),
  ),
  fc.anything({ maxDepth: 4, withBigInt: false }),
);

const text = (value: unknown) => {
  try {
    return JSON.stringify(value) ?? 'undefined';
  } catch {
    return 'undefined';
  }
};

/** Bodies that are not JSON-RPC, or are ambiguous because of duplicate keys. */
const wrongText: fc.Arbitrary<string | Buffer> = fc.oneof(
  fc.uint8Array({ maxLength: 200 }).map((bytes) => Buffer.from(bytes)),
  fc.string({ maxLength: 200 }),
  fc.json({ maxDepth: 5 }),
  call.chain((one) =>
    fc.integer({ min: 1, max: Math.max(text(one).length - 1, 1) }).map((end) => text(one).slice(0, end)),
  ),
  fc.constantFrom('params', 'method', 'id', 'jsonrpc').map((key) => {
    const whole = text(rpc('eth_sendTransaction', [{ from: account(), to, value: '0x0', gas: '0x5208' }]));
    return whole.replace('{', `{${JSON.stringify(key)}:${key === 'id' ? '1' : '"eth_chainId"'},`);
  }),
  fc
    .constantFrom('from', 'to', 'value', 'gas')
    .map(
      (key) =>
        `{"jsonrpc":"2.0","id":1,"method":"eth_sendTransaction","params":[{"${key}":"0x0","from":"${account()}","to":"${to}","value":"0x0","gas":"0x5208"}]}`,
    ),
  fc
    .integer({ min: 201, max: 400 })
    .map((digits) => `{"jsonrpc":"2.0","id":${'9'.repeat(digits)},"method":"eth_chainId","params":[]}`),
  fc
    .integer({ min: 17, max: 400 })
    .map((digits) => `{"jsonrpc":"2.0","id":1,"method":"eth_call","params":[-${'9'.repeat(digits)}]}`),
  fc.integer({ min: 65, max: 30_000 }).map((depth) => '['.repeat(depth)),
  fc
    .integer({ min: 65, max: 10_000 })
    .map(
      (depth) => `{"jsonrpc":"2.0","id":1,"method":"eth_call","params":${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}}`,
    ),
  fc.integer({ min: 1, max: 5 }).map((times) => ' '.repeat(MAX_BODY * times + 1)),
  fc.array(wrongCall, { minLength: 21, maxLength: 40 }).map(text),
  fc.constant('[]'),
);

const badText = (one: string | Buffer) => {
  // Keep everything except a body that happens to be a valid call.
  const body = Buffer.isBuffer(one) ? one.toString() : one;
  return !/"method":"eth_(chainId|accounts)","params":\[\]\}$/.test(body) || /9{17}/.test(body);
};

const wrongHttp: fc.Arbitrary<Partial<Case>> = fc.oneof(
  fc
    .constantFrom('GET', 'PUT', 'DELETE', 'PATCH', 'HEAD', 'TRACE')
    .filter((method) => method !== 'HEAD')
    .map((method) => ({ method })),
  fc
    .string({ minLength: 1, maxLength: 30, unit: fc.constantFrom('a', '/', '.', '%', '2', 'e', '?', '~') })
    .map((path) => ({ path: `/x${path}` })),
  fc
    .constantFrom('text/plain', 'application/xml', 'multipart/form-data', 'application/jsonp')
    .map((type) => ({ headers: { 'content-type': type } })),
  fc.constantFrom('gzip', 'br', 'deflate', 'x').map((encoding) => ({ headers: { 'content-encoding': encoding } })),
  fc.constantFrom('', 'x'.repeat(201), 'ä', 'a b').map((key) => ({
    headers: { 'idempotency-key': Buffer.from(key).toString('latin1') },
    body: text(rpc('eth_sendTransaction', [{}])),
  })),
  fc
    .constantFrom('short', 'x'.repeat(300), '!'.repeat(30))
    .map((secret) => ({ headers: { 'quorum-session': secret }, body: text(rpc('eth_sendTransaction', [{}])) })),
  fc
    .constantFrom('%', '%ff', 'x'.repeat(2_000))
    .map((secret) => ({ headers: { 'quorum-password': secret }, body: text(rpc('eth_sendTransaction', [{}])) })),
  fc.constant({
    headers: { 'quorum-password': 'a', 'quorum-session': 'b'.repeat(30) },
    body: text(rpc('eth_sendTransaction', [{}])),
  }),
  fc.constantFrom('https://evil.example', 'null', 'http://localhost').map((origin) => ({ headers: { origin } })),
);

const jsonRpcCase: fc.Arbitrary<Case> = fc.oneof(
  { weight: 6, arbitrary: call.map((one) => ({ name: 'a wrong call', body: text(one) })) },
  {
    weight: 2,
    arbitrary: fc
      .array(call, { minLength: 1, maxLength: 8 })
      .map((batch) => ({ name: 'a wrong batch', body: text(batch) })),
  },
  { weight: 3, arbitrary: wrongCall.map((one) => ({ name: 'a wrong envelope', body: text(one) })) },
  { weight: 5, arbitrary: wrongText.filter(badText).map((body) => ({ name: 'a wrong text', body })) },
  {
    weight: 2,
    arbitrary: wrongHttp.map((http) => ({ name: 'wrong HTTP', body: text(rpc('eth_sendTransaction', [{}])), ...http })),
  },
);

const wrongTransfer: fc.Arbitrary<unknown> = fc
  .record({
    field: fc.constantFrom(
      'amount',
      'receiver',
      'token',
      'account',
      'amountUnits',
      'wait',
      'password',
      'more',
      'constructor',
    ),
    value: fc.oneof(
      fc.constantFrom<unknown>(
        -1,
        61,
        1.5,
        true,
        [],
        {},
        '',
        '-1',
        '+1',
        '1e3',
        '0x10',
        '1.5',
        '00',
        '0',
        '9'.repeat(79),
        '9'.repeat(5_000),
        ' 1',
        '1 ',
        '１',
        'Infinity',
        '0x',
      ),
      fc.string({ maxLength: 50 }).map((more) => `!${more}`),
      fc.array(fc.integer(), { maxLength: 3 }),
    ),
  })
  .filter(
    ({ field, value }) => !(field === 'password' && typeof value === 'string' && value !== '' && value.length <= 1024),
  )
  .map(({ field, value }) => ({
    amount: '1',
    receiver: to,
    ...JSON.parse(`{${JSON.stringify(field)}:${text(value)}}`),
  }));

const restCase: fc.Arbitrary<Case> = fc.oneof(
  {
    weight: 4,
    arbitrary: wrongTransfer.map((body) => ({ name: 'a wrong transfer', path: '/v1/transfers', body: text(body) })),
  },
  { weight: 2, arbitrary: wrongText.map((body) => ({ name: 'a wrong text', path: '/v1/transfers', body })) },
  {
    weight: 1,
    arbitrary: fc
      .anything({ maxDepth: 3, withBigInt: false })
      .map((body) => ({ name: 'anything', path: '/v1/transfers', body: text(body) })),
  },
  {
    weight: 1,
    arbitrary: fc
      .string({ minLength: 1, maxLength: 80, unit: fc.constantFrom('a', '0', '-', '.', '~', ':', '%', '2', 'e') })
      .map((id) => ({
        name: 'a wrong id',
        method: 'GET',
        path: `/v1/transactions/x${id}`,
      })),
  },
  {
    weight: 1,
    arbitrary: fc
      .constantFrom('state=x', 'limit=0', 'limit=1e9', 'limit=-1', 'before=x', 'all=1', 'more=1', 'limit=1.5', 'state=')
      .map((query) => ({
        name: 'a wrong query',
        method: 'GET',
        path: `/v1/transactions?${query}`,
      })),
  },
  {
    weight: 1,
    arbitrary: fc.oneof(
      fc
        .constantFrom('seconds=x', 'seconds=9', 'seconds=3601', 'seconds=1e99', 'seconds=-60', 'seconds=60.5', 'more=1')
        .map((query) => ({ name: 'a wrong query for a ticket', path: `/v1/websocket-tickets?${query}` })),
      fc
        .constantFrom('a b', '[', 'a:b', 'a:99999', '%')
        .map((host) => ({ name: 'a ticket for a wrong host', path: '/v1/websocket-tickets', headers: { host } })),
    ),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(
        fc.constantFrom('PUT', 'DELETE', 'PATCH', 'POST'),
        fc.constantFrom(
          '/v1/accounts',
          '/v1/',
          '/v1/transfer',
          '/v1/transfers/1',
          '/v1/transactions',
          '/v1/../',
          '/v1//transfers',
        ),
      )
      .map(([method, path]) => ({ name: 'no route', method, path, body: '{}' })),
  },
);

/** Stand-in HSM process that rejects every password, invitation code and PIN. */
class ClosedHsm extends MemoryHsm implements AccountHsm {
  /** No keys, as before the first login. That prevents checkpoints, so any signature comes from a request. */
  override keys() {
    return [];
  }

  idle(): boolean {
    return true;
  }

  pid(): undefined {}

  epoch(): number {
    return 1;
  }

  async credential<Op extends CredentialOp>({ op }: CredentialRequest<Op>): Promise<never> {
    throw new CredentialError(op === 'bootstrap' ? 'PIN_REFUSED' : 'WRONG_PASSWORD', 'nobody knows it');
  }

  hold(): void {}
  release(): void {}
  forget(): void {}
}

const credentialPaths = ['sessions', 'bootstrap', 'enrolments', 'password', 'users', 'pin'].map(
  (name) => `/v1/${name}`,
);

/** Bodies whose individual fields may be valid, but which unlock nothing. */
const credentialBody = fc
  .array(
    fc.tuple(
      fc.constantFrom(
        ...['password', 'newPassword', 'pin', 'code', 'issuer', 'subject', 'role', 'seconds', 'changedAtToken'],
        ...['more', '__proto__'],
      ),
      fc.oneof(wrongValue, fc.constantFrom<unknown>('x'.repeat(43), 'words of somebody', 60, true, 'administrator')),
    ),
    { maxLength: 5 },
  )
  .map((fields) => `{${fields.map(([field, value]) => `${JSON.stringify(field)}:${text(value)}`).join(',')}}`);

const credentialCase: fc.Arbitrary<Case> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc
      .tuple(fc.constantFrom(...credentialPaths), fc.oneof(credentialBody, wrongText))
      .map(([path, body]) => ({ name: 'a wrong credential', token: admin, path, body })),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(
        fc.constantFrom(
          ['DELETE', '/v1/sessions/', ''],
          ['DELETE', '/v1/users/', ''],
          ['POST', '/v1/users/', '/disable'],
        ),
        fc.oneof(
          fc.uuid(),
          fc.string({ minLength: 1, maxLength: 80, unit: fc.constantFrom('a', '0', '-', '.', '%', '2') }),
        ),
      )
      .map(([[method, before, after], id]) => ({
        name: 'nobody',
        token: admin,
        method: method!,
        path: `${before}${id}${after}`,
      })),
  },
);

type BadToken = { name: string; token: string | null; headers?: Case['headers'] };

/** Returns generators of invalid tokens. Each round produces a distinct token. */
async function badTokenMakers(): Promise<((round: number) => Promise<BadToken>)[]> {
  const encode = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const now = () => Math.floor(Date.now() / 1000);
  const claims = (more: object = {}) => ({
    iss: ISSUER,
    aud: AUDIENCE,
    sub: 'mallory',
    scope: 'rpc://eth_*',
    exp: now() + 600,
    ...more,
  });
  const make = issuer.token as TokenMaker;
  const publicKey = JSON.stringify(issuer.config![0]!.jwks.keys[0]);
  const other = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const foreign = (header: object, more: object = {}) =>
    new SignJWT(claims(more)).setProtectedHeader({ alg: 'ES256', ...header }).sign(other.privateKey);
  const unsigned = (alg: unknown, more: object = {}) =>
    `${encode({ alg, typ: 'JWT', kid: 'one' })}.${encode(claims(more))}.`;
  const tampered = async (change: (parts: string[]) => void) => {
    const parts = (await make('alice', 'rpc://eth_*', { jti: randomBytes(6).toString('hex') })).split('.');
    change(parts);
    return parts.join('.');
  };
  const named = (name: string, maker: (round: number) => string | Promise<string>) => async (round: number) => ({
    name,
    token: await maker(round),
  });
  return [
    named('alg none', (round) => unsigned(['none', 'None', 'NONE', 'nOnE', null, '', 0][round % 7], { jti: round })),
    named('alg none with a signature', (round) => `${unsigned('none', { jti: round })}${encode(round)}`),
    named('HMAC with the public key', async (round) =>
      new SignJWT(claims({ jti: String(round) }))
        .setProtectedHeader({ alg: 'HS256', kid: 'one' })
        .sign(Buffer.from(publicKey)),
    ),
    named('another issuer', (round) => make('alice', 'rpc://eth_*', { iss: `https://login.bravo.example/${round}` })),
    named('no issuer', (round) => make('alice', 'rpc://eth_*', { iss: undefined, jti: round })),
    named('expired', (round) => make('alice', 'rpc://eth_*', { exp: now() - 60 - round })),
    named('no expiry', (round) => make('alice', 'rpc://eth_*', { exp: undefined, jti: round })),
    named('not yet', (round) => make('alice', 'rpc://eth_*', { nbf: now() + 60 + round })),
    named("another organization's audience", (round) =>
      make('alice', 'rpc://eth_*', { aud: `quorum-operator:demo:bravo${round || ''}` }),
    ),
    named('an audience that extends the expected one', (round) =>
      make('alice', 'rpc://eth_*', { aud: `${AUDIENCE}${round}` }),
    ),
    named('no audience', (round) => make('alice', 'rpc://eth_*', { aud: undefined, jti: round })),
    named('no subject', (round) => make('', 'rpc://eth_*', { sub: undefined, jti: round })),
    named('an empty subject', (round) => make('', 'rpc://eth_*', { jti: round })),
    named('a subject that is not a string', (round) => make('alice', 'rpc://eth_*', { sub: round })),
    named('the key of another organization', (round) => foreign({ kid: 'one' }, { jti: round })),
    named('an unknown key', (round) => foreign({ kid: `two${round}` })),
    named('a key in the token itself', async (round) =>
      foreign({
        kid: 'one',
        jwk: await exportJWK(other.publicKey),
        jku: `https://evil.example/${round}`,
        x5u: 'https://evil.example',
      }),
    ),
    named(
      'an unknown critical header',
      (round) =>
        `${encode({ alg: 'ES256', kid: 'one', crit: ['x'], x: round })}.${encode(claims())}.${randomBytes(64).toString('base64url')}`,
    ),
    named('changed claims', (round) =>
      tampered((parts) => {
        parts[1] = encode(claims({ sub: `root${round}` }));
      }),
    ),
    named('a changed signature', () =>
      tampered((parts) => {
        parts[2] = randomBytes(64).toString('base64url');
      }),
    ),
    named('an empty signature', () =>
      tampered((parts) => {
        parts[2] = '';
      }),
    ),
    named('a truncated signature', (round) =>
      tampered((parts) => {
        parts[2] = parts[2]!.slice(0, round % 80);
      }),
    ),
    named('a missing part', () =>
      tampered((parts) => {
        parts.pop();
      }),
    ),
    named('extra parts', () =>
      tampered((parts) => {
        parts.push('e30', 'e30');
      }),
    ),
    named('random bytes', (round) => randomBytes(1 + (round % 200)).toString('base64url')),
    named('too long', (round) => `${encode({ alg: 'ES256' })}.${'a'.repeat(33_000 + (round % 100))}.b`),
    named(
      'claims that are not an object',
      (round) => `${encode({ alg: 'ES256', kid: 'one' })}.${encode([round])}.${randomBytes(64).toString('base64url')}`,
    ),
    async (round) => ({
      name: 'no Bearer',
      token: null,
      headers: {
        authorization: ['Basic YTpi', 'Bearer', 'Bearer  ', `bearer${good}`, `Token ${good}`, ''][round % 6]!,
      },
    }),
    async () => ({ name: 'nothing', token: null }),
  ];
}

async function badTokens(count: number): Promise<BadToken[]> {
  const makers = await badTokenMakers();
  return Promise.all(
    Array.from({ length: count }, (_, index) => makers[index % makers.length]!(Math.floor(index / makers.length))),
  );
}

const share = (part: number) => Math.round(CASES * part);
const sample = <T>(arbitrary: fc.Arbitrary<T>, part: number, seed: number) =>
  fc.sample(arbitrary, { numRuns: share(part), seed: SEED + seed });

/** Number of expected signatures. */
let expectedSignatures = 0;

async function lastEntry(): Promise<string> {
  const rows = await store.query<{ entry: string }>('SELECT entry FROM audit ORDER BY created_at DESC LIMIT 3');
  return rows.map(({ entry }) => entry).join('\n');
}

/** Requests one valid signature, to prove that the gateway can sign and that signatures are counted. */
async function signsOnce(): Promise<void> {
  const reply = await post(gateway.ports.door, pki, rpc('personal_sign', ['0x01', account()]), { token: good });
  expect(reply.body.result).toMatch(/^0x/);
  expectedSignatures += 1;
  expect(hsm.signed).toBe(expectedSignatures);
}

describe(`${CASES} cases of bad input`, () => {
  test('signs a valid request', signsOnce);

  test('refuses invalid JSON-RPC over HTTP', () => sendAll(sample(jsonRpcCase, 0.34, 1)));

  test('refuses bytes that are not HTTP', async () => {
    const statuses = await Promise.all(sample(rawCase, 0.01, 4).map(raw));
    expect(statuses.filter((status) => status !== 'closed' && !/^HTTP\/1\.1 4\d\d /.test(status))).toEqual([]);
    expect(statuses.filter((status) => status !== 'closed').length).toBeGreaterThan(statuses.length / 2);
  });

  test('refuses invalid REST requests', () => sendAll(sample(restCase, 0.17, 2)));

  test('refuses invalid requests for users, sessions and the PIN', async () => {
    const closed = new ClosedHsm(4);
    const users = await startGateway(gatewayConfig(closed), log, { hsm: closed, repair: quiet });
    try {
      const exchange = () => post(users.ports.door, pki, { password: 'wrong' }, { path: '/v1/sessions', token: admin });
      await until(async () => (await exchange()).status < 500, undefined, 60_000);
      await sendAll(sample(credentialCase, 0.08, 5).map((one) => ({ ...one, at: users })));
      expect(closed.signed).toBe(0);
    } finally {
      await users.stop();
    }
  });

  test('refuses invalid tokens', async () => {
    const tokens = await badTokens(share(0.2));
    const transaction = text(rpc('eth_sendTransaction', [{ from: account(), to, value: '0x0', gas: '0x5208' }]));
    const body = text({ amount: '1', receiver: to });
    await sendAll(
      tokens.map(({ name, token, headers = {} }, index) => {
        const where = index % 2 === 0 ? { path: '/', body: transaction } : { path: '/v1/transfers', body };
        return { name, token, headers, ...where };
      }),
    );
  });

  test('refuses WebSocket handshakes with invalid tokens and tickets', async () => {
    const tokens: Handshake[] = await badTokens(share(0.01));
    const cases = [...tokens, ...sample(ticketCase, 0.01, 6)];
    const refusals: number[] = [];
    for (let at = 0; at < cases.length; at += AT_ONCE) {
      const some = cases.slice(at, at + AT_ONCE);
      refusals.push(...(await Promise.all(some.map((one, index) => handshake(at + index, one)))));
    }
    expect(refusals.filter((status) => status !== 401 && status !== 429)).toEqual([]);
  });

  test('refuses invalid WebSocket messages', () => frames(sample(frameCase, 0.18, 3)));

  test('signs and sends nothing for the bad input, and still signs valid requests', async () => {
    await expectNothingSigned();
    expect(sent).toEqual([]);
    await signsOnce();
    expect((await transfer()).status).toBe(400);
  });
});

type Handshake = Pick<Case, 'headers' | 'path'> & { token: string | null };

const ticketCase: fc.Arbitrary<Handshake> = fc
  .oneof(
    fc
      .string({ unit: 'binary', maxLength: 60 })
      .filter((text) => text.isWellFormed())
      .map(encodeURIComponent),
    fc.constantFrom('', 'x'.repeat(43), 'x'.repeat(8_000), '%', '%00', '%ff', 'a&ticket=b'),
  )
  .map((ticket) => ({ token: null, path: `/?ticket=${ticket}` }));

/** Returns the HTTP status with which a WebSocket handshake is refused. */
function handshake(index: number, { token, headers = {}, path = '/' }: Handshake): Promise<number> {
  const client = new WebSocket(`wss://localhost:${gateway.ports.door}${path}`, {
    ca: pki.organization.certificatePem,
    localAddress: `127.0.2.${(index % ADDRESSES) + 1}`,
    headers: { ...(token === null ? {} : { authorization: `Bearer ${token}` }), ...headers },
  });
  return new Promise((resolve, reject) => {
    client.on('unexpected-response', (_request, response) => {
      response.resume();
      resolve(response.statusCode!);
      client.terminate();
    });
    client.on('open', () => reject(new Error('it was opened')));
    client.on('error', () => undefined);
    setTimeout(() => reject(new Error('no answer: the door hangs')), HANG_MS).unref();
  });
}

const rawCase: fc.Arbitrary<string | Buffer> = fc.oneof(
  fc
    .uint8Array({ minLength: 1, maxLength: 300 })
    .map((bytes) => Buffer.concat([Buffer.from(bytes), Buffer.from('\r\n\r\n')])),
  fc.constantFrom(
    'GET\r\n\r\n',
    'POST / HTTP/9.9\r\n\r\n',
    'POST / HTTP/1.1\r\ncontent-length: -1\r\n\r\n',
    'POST / HTTP/1.1\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\n{}',
    'POST / HTTP/1.1\r\ncontent-length: 5\r\ntransfer-encoding: chunked\r\n\r\n0\r\n\r\n',
    'POST / HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n',
    `POST / HTTP/1.1\r\nx: ${'a'.repeat(50_000)}\r\n\r\n`,
    'POST / HTTP/1.1\r\n : x\r\n\r\n',
    'POST /\0 HTTP/1.1\r\n\r\n',
  ),
);

/** Sends raw bytes and returns the response's first line, or `closed`. */
function raw(bytes: string | Buffer, index: number): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = '';
    const timer = setTimeout(
      () => reject(new Error(`no answer: the door hangs at ${Buffer.from(bytes).toString('latin1').slice(0, 200)}`)),
      HANG_MS,
    );
    const socket = connectTls({
      host: '127.0.0.1',
      port: gateway.ports.door,
      servername: 'localhost',
      localAddress: `127.0.3.${(index % ADDRESSES) + 1}`,
      ca: pki.organization.certificatePem,
    } as import('node:tls').ConnectionOptions);
    const end = () => {
      clearTimeout(timer);
      socket.destroy();
      resolve(received === '' ? 'closed' : received.split('\r\n')[0]!);
    };
    socket.on('secureConnect', () => socket.end(bytes));
    socket.on('data', (chunk: Buffer) => {
      received += chunk.toString('latin1');
    });
    socket.on('close', end).on('error', end);
  });
}

type Frame = { name: string; body: string | Buffer };

const frameCase: fc.Arbitrary<Frame> = fc.oneof(
  { weight: 4, arbitrary: call.map((one) => ({ name: 'a wrong call', body: text(one) })) },
  { weight: 2, arbitrary: wrongCall.map((one) => ({ name: 'a wrong envelope', body: text(one) })) },
  {
    weight: 4,
    arbitrary: wrongText
      .filter(badText)
      .filter((body) => body.length <= MAX_BODY)
      .map((body) => ({ name: 'a wrong text', body })),
  },
);

/** Each connection waits for a response before its next message, so responses need no matching by ID. */
async function frames(cases: Frame[]): Promise<void> {
  const faults: string[] = [];
  let next = 0;
  const worker = async () => {
    const client = await connect();
    while (next < cases.length && faults.length < 5) {
      const one = cases[next]!;
      next += 1;
      const rpcResponse = await exchange(client, one.body);
      const problem =
        rpcResponse.kind === 'text'
          ? fault({ status: 200, type: 'application/json', text: rpcResponse.text })
          : `no answer: ${rpcResponse.kind}`;
      if (problem !== undefined) faults.push(`${one.name}: ${problem} | ${one.body.toString().slice(0, 300)}`);
    }
    client.terminate();
  };
  await Promise.all(Array.from({ length: 8 }, worker));
  expect(faults, `SEED=${SEED}`).toEqual([]);
  await expectNothingSigned();
}

async function connect(): Promise<WebSocket> {
  const client = new WebSocket(`wss://localhost:${gateway.ports.door}/`, {
    ca: pki.organization.certificatePem,
    headers: { authorization: `Bearer ${good}` },
  });
  await new Promise((resolve, reject) => client.once('open', resolve).once('error', reject));
  client.on('error', () => undefined);
  return client;
}

type Received = { kind: 'text'; text: string } | { kind: 'closed'; text: '' } | { kind: 'silent'; text: '' };

function exchange(client: WebSocket, body: string | Buffer): Promise<Received> {
  return new Promise((resolve) => {
    const done = (received: Received) => {
      clearTimeout(timer);
      client.removeAllListeners('message').removeAllListeners('close');
      resolve(received);
    };
    const timer = setTimeout(() => done({ kind: 'silent', text: '' }), HANG_MS);
    client.on('message', (data) => done({ kind: 'text', text: data.toString() }));
    client.on('close', () => done({ kind: 'closed', text: '' }));
    client.send(body);
  });
}
