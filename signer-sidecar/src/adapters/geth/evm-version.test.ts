import { expect, test } from 'vitest';
import { type EvmVersion, isMissingOpcode, missingOpcodeIn, withEvmVersion } from './evm-version.ts';

test.each([
  ['invalid opcode: opcode 0x5f not defined', true],
  ['invalid opcode: SHR', true],
  ['invalid opcode: opcode 0xfe not defined', false],
  ['execution reverted: invalid opcode', false],
])('"%s" reports a missing opcode: %s', (message, expected) => {
  expect(isMissingOpcode(message)).toBe(expected);
});

test.each<[string, string, EvmVersion, number | undefined]>([
  ['PUSH0 after the call value check', '0x6080604052348015600f57600080fd5b505f', 'berlin', 0x5f],
  ['PUSH0 in a version that has it', '0x5f5ff3', 'shanghai', undefined],
  ['MCOPY', '0x5f5f5f5e', 'shanghai', 0x5e],
  ['push data', '0x615f5f00', 'istanbul', undefined],
  ['runtime code and arguments', '0x60006000f3fe5f5f', 'istanbul', undefined],
])('the constructor scan handles %s', (_, code, version, opcode) => {
  expect(missingOpcodeIn(code, version)).toBe(opcode);
});

test('gives generic advice when the probes fail, and probes again on the next error', async () => {
  let probeCount = 0;
  const unreachable = () => {
    probeCount += 1;
    return Promise.reject(new Error('away'));
  };
  const chain = { call: unreachable, batch: unreachable };
  const explain = () => withEvmVersion(chain, 'eth_call', { code: -32000, message: 'invalid opcode: SHR' });
  const { message, data } = await explain();
  expect(message).toMatch(/evmVersion "istanbul" .*genesis/);
  expect(data).not.toHaveProperty('evmVersion');
  await explain();
  expect(probeCount).toBe(2);
});
