import { describe, expect, test } from 'vitest';
import type { Caller } from '../../base/caller.ts';
import { Authorization } from '../signing/authorization.ts';
import { parseTypedData } from './messages.ts';
import { signTypedData } from './sign-message.ts';

const CHAIN_ID = 83210;
const address = `0x${'5a'.repeat(20)}`;
const typed = {
  types: { Mail: [{ name: 'text', type: 'string' }] },
  primaryType: 'Mail',
  domain: { name: 'Mail', verifyingContract: address },
  message: { text: 'hello' },
};
const parse = (data: unknown) => parseTypedData([address, data], CHAIN_ID);
const onChain = (chainId: unknown) => ({ ...typed, domain: { chainId } });

describe('typed data', () => {
  test.each([CHAIN_ID, `${CHAIN_ID}`, '0x1450a', '0x01450a', '0x1450A', `0x${'1450a'.padStart(64, '0')}`])(
    "accepts this chain's ID written as %j",
    (chainId) => {
      expect(parse(onChain(chainId)).typed.domain).toEqual({ chainId });
      expect(parse(JSON.stringify(onChain(chainId)))).toEqual(parse(onChain(chainId)));
    },
  );

  test.each([1, '0x1', '0x01450a0', '-83210', null, true, [CHAIN_ID], { toString: 1, valueOf: 1 }])(
    'refuses the chain ID %j',
    (chainId) => {
      expect(() => parse(onChain(chainId))).toThrow(expect.objectContaining({ code: -32602 }));
    },
  );

  test('gives policies and the audit log only the signed domain fields', () => {
    const types = { ...typed.types, EIP712Domain: [{ name: 'name', type: 'string' }] };
    expect(parse({ ...typed, types }).typed.domain).toEqual({ name: 'Mail' });
    expect(parse(typed).typed.domain).toEqual(typed.domain);
  });

  test('refuses an unauthorized caller before validating the message', async () => {
    const refused = new Error('not for you');
    const context = {
      chainConfig: { chainId: CHAIN_ID },
      accounts: { get: () => ({ address }) },
      store: { ready: () => true },
      authorization: new Authorization({
        freezes: { awaitRestored: async () => undefined },
        authorizers: [{ authorize: () => Promise.reject(refused) }],
      } as never),
    } as never;
    const caller = { rules: [] } as unknown as Caller;
    await expect(signTypedData(context, [address, { ...typed, message: {} }], caller)).rejects.toBe(refused);
  });
});
