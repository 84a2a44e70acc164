import { AbiCoder, id } from 'ethers';
import { expect, test } from 'vitest';
import { decodeRevert, revertOf, revertText } from './revert.ts';

const abi = AbiCoder.defaultAbiCoder();
const error = (message: string) => `0x08c379a0${abi.encode(['string'], [message]).slice(2)}`;

test.each<[unknown, object]>([
  [error('too late'), { kind: 'error', message: 'too late' }],
  [error('ä'.repeat(1000)), { kind: 'error', message: 'ä'.repeat(500) }],
  [
    `0x4e487b71${abi.encode(['uint256'], [17]).slice(2)}`,
    { kind: 'panic', code: '0x11', message: 'arithmetic overflow or underflow' },
  ],
  [`0x4e487b71${abi.encode(['uint256'], [0x99]).slice(2)}`, { kind: 'panic', code: '0x99', message: 'unknown panic' }],
  ['0xDEADBEEF01', { kind: 'custom', selector: '0xdeadbeef', data: '0xdeadbeef01' }],
  [`0x08c379a0${'ff'.repeat(40)}`, { kind: 'custom', selector: '0x08c379a0' }],
  ['0x', { kind: 'silent' }],
  ['0xabc', { kind: 'silent' }],
  [undefined, { kind: 'silent' }],
])('decodes revert data, case %#', (data, expected) => {
  expect(decodeRevert(data)).toMatchObject(expected);
});

test('revertOf reads direct or nested error data, and ignores other errors', () => {
  expect(revertOf({ code: 3, message: 'execution reverted: no', data: error('no') })).toEqual({
    kind: 'error',
    message: 'no',
  });
  expect(revertOf({ code: 3, message: 'execution reverted', data: { data: error('no') } })).toMatchObject({
    kind: 'error',
  });
  expect(revertOf({ code: 3, message: 'execution reverted' })).toEqual({ kind: 'silent' });
  expect(revertOf({ code: -32000, message: 'header not found' })).toBeUndefined();
});

test('decodes the name and arguments of well-known token errors', () => {
  const short = id('ERC20InsufficientBalance(address,uint256,uint256)').slice(0, 10);
  const sender = `0x${'ab'.repeat(20)}`;
  const revert = decodeRevert(short + abi.encode(['address', 'uint256', 'uint256'], [sender, 5, 7]).slice(2));
  expect(revert).toMatchObject({
    kind: 'custom',
    name: 'ERC20InsufficientBalance',
    arguments: { sender, needed: '7' },
  });
  expect(revertText(revert)).toBe(`ERC20InsufficientBalance(sender ${sender}, balance 5, needed 7)`);
  expect(revertText(decodeRevert(id('EnforcedPause()').slice(0, 10)))).toBe('EnforcedPause()');
  // A known selector followed by other bytes.
  expect(decodeRevert(`${short}01`)).toEqual({ kind: 'custom', selector: short, data: `${short}01` });
  expect(revertText(decodeRevert('0xdeadbeef'))).toBe('custom error 0xdeadbeef');
});
