import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { readySigner } from '../../../test/signing/signer-fixture.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { LocalMethod } from '../../base/methods.ts';
import { Scopes } from '../../base/scopes.ts';
import type { Signer } from '../../server/signer/signer.ts';
import { PolicyEngine } from './engine.ts';

const log = pino({ level: 'silent' });
const hsm = new MemoryHsm(51);
const daily = { name: 'daily', everyone: true, maxValuePerDay: '10' };
const snapshot = compilePolicies([policy.parse({ ...daily, methods: ['eth_sendTransaction', 'eth_signTransaction'] })]);
/** The account has 50 transactions from before the signer existed. */
const chain: ChainClient = {
  call: async (method) => {
    if (method === 'eth_getBlockByNumber') return { gasLimit: '0x3938700' };
    if (method === 'eth_getTransactionCount') return '0x32';
    return method === 'eth_getBalance' ? '0xffffffffffff' : '0x0';
  },
  batch: async (calls) => calls.map(() => ({ result: null })),
};
let foreign = 0;
let store: EmbeddedStore;
let signer: Signer;

beforeAll(async () => {
  store = new EmbeddedStore('memory://', log);
  signer = await readySigner(
    { ...hsm.account, imported: true },
    {
      hsm,
      store,
      chain,
      policies: new PolicyEngine(() => ({ ...snapshot, accounts: { active: ['default'], retired: [] } })),
      onForeign: (_, count) => {
        foreign += count;
      },
    },
  );
});
afterAll(async () => {
  await signer.stop();
  await store.close();
});

const call = (method: LocalMethod, more: object = {}) => {
  const identity = { kind: 'token' as const, issuer: 'i', subject: 's', scopes: new Scopes([]), expiresAt: 1e15 };
  const transaction = { from: hsm.account.address, to: `0x${'c0'.repeat(20)}`, gas: '0xffff', value: '0x1', ...more };
  return signer.handle(method, [transaction], { identity, rules: [] });
};

test("does not count an imported key's earlier nonces as foreign when the first request is eth_signTransaction", async () => {
  await call('eth_signTransaction', { nonce: '0x99' });
  await call('eth_sendTransaction');
  expect(foreign).toBe(0);
  const rows = await store.query<{ nonce: string }>('SELECT nonce FROM transactions');
  expect(rows.map(({ nonce }) => Number(nonce))).toEqual([50]);
});
