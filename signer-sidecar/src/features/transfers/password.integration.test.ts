import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { readySigner } from '../../../test/signing/signer-fixture.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { AccessProof, Caller } from '../../base/caller.ts';
import { invalidRequest } from '../../base/errors.ts';
import { Scopes } from '../../base/scopes.ts';
import type { Signer } from '../../server/signer/signer.ts';
import { transferBody } from './request.ts';
import { transfer } from './transfer.ts';

const log = pino({ level: 'silent' });
const hsm = new MemoryHsm(9);
const chain: ChainClient = { call: async () => '0x0', batch: async () => [] };
const proofs: (AccessProof | undefined)[] = [];
let store: EmbeddedStore;
let signer: Signer;

beforeAll(async () => {
  store = new EmbeddedStore('memory://', log);
  signer = await readySigner(hsm.account, {
    hsm,
    store,
    chain,
    authorizers: [
      {
        authorize: ({ access }) => {
          proofs.push(access);
          throw invalidRequest('stop here');
        },
      },
    ],
  });
});
afterAll(async () => {
  await signer.stop();
  await store.close();
});

const caller = (access?: AccessProof): Caller => {
  const identity = { kind: 'token' as const, issuer: 'i', subject: 's', scopes: new Scopes([]), expiresAt: 1e15 };
  return { identity, rules: [], access };
};
const requestTransfer = (more: object, access?: AccessProof) =>
  transfer(
    signer.context,
    transferBody.parse({ amount: '1', receiver: `0x${'11'.repeat(20)}`, ...more }),
    caller(access),
  );

test('passes the password in the body, or the session, to the authorizers', async () => {
  await expect(requestTransfer({ password: 'correct horse' })).rejects.toThrow('stop here');
  expect(proofs.at(-1)).toEqual({ kind: 'password', password: 'correct horse' });
  const session: AccessProof = { kind: 'session', secret: 'x'.repeat(30) };
  await expect(requestTransfer({}, session)).rejects.toThrow('stop here');
  expect(proofs.at(-1)).toEqual(session);
});

test('refuses a password in both header and body, without echoing either', async () => {
  const before = proofs.length;
  const error = await requestTransfer(
    { password: 'correct horse' },
    { kind: 'password', password: 'battery staple' },
  ).catch((e) => e);
  expect(error.httpStatus).toBe(400);
  expect(JSON.stringify([error.message, error.data])).not.toMatch(/horse|staple/);
  expect(proofs).toHaveLength(before);
});
