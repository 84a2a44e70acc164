import { Wallet } from 'ethers';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { readRawTransaction } from './raw-transaction.ts';

const wallet = Wallet.createRandom();
const accessList = [{ address: wallet.address, storageKeys: [`0x${'00'.repeat(32)}`] }];

test.each([
  { type: 0, chainId: 0 },
  { type: 0, chainId: 83210 },
  { type: 0, chainId: 4_503_599_627_370_476 },
  { type: 1, chainId: 83210, accessList },
  { type: 2, chainId: 83210, accessList, maxFeePerGas: 7 },
])('reads a transaction of type $type that ethers signed for chain $chainId', async (fields) => {
  for (const [nonce, gas] of [[0, 0], ...fc.sample(fc.tuple(fc.nat(), fc.nat()), 12)]) {
    const raw = await wallet.signTransaction({ ...fields, nonce, gasLimit: gas, data: '0x00ff' });
    expect(readRawTransaction(raw)).toEqual({ sender: wallet.address.toLowerCase(), nonce, gas });
  }
});

test.each(['0x00', '0xc0', '0x03c0', '0xc9808080808080808080', '0xc3c0c0c0'])('returns undefined for %s', (raw) => {
  expect(readRawTransaction(raw)).toBeUndefined();
});
