/** Contract calls, whose signature, arguments and calldata the gateway parses itself. */
import { id } from 'ethers';
import { addressOf, type InputContext, type LargeInput, nested, times } from './input.ts';

const word = (value: number): string => value.toString(16).padStart(64, '0');
const selector = (signature: string): string => id(signature).slice(2, 10);
const padded = (digits: string): string =>
  word(digits.length / 2) + digits.padEnd(Math.ceil(digits.length / 64) * 64, '0');

/** Returns the calldata of `multicall` with `count` times the same call, without 0x. */
export function multicall(call: string, count: number, { overlaps = false } = {}): string {
  const element = padded(call);
  const offsets = times(count, (at) => word(32 * count + (overlaps ? 0 : (at * element.length) / 2)));
  return (
    selector('multicall(bytes[])') + word(32) + word(count) + offsets.join('') + element.repeat(overlaps ? 1 : count)
  );
}

export const TRANSFER: string = `${selector('transfer(address,uint256)')}${'ac'.repeat(20).padStart(64, '0')}${word(1)}`;

export function callInputs({ token, account }: InputContext): LargeInput[] {
  const call = (
    name: string,
    expected: string,
    signature: string,
    value: () => unknown,
    target: object = { to: token },
  ): LargeInput => ({
    name,
    route: '/v1/calls',
    body: () => ({ ...target, signature, arguments: [value()], dryRun: true }),
    expected,
  });
  const refused = (name: string, signature: string, value: () => unknown) =>
    call(name, 'invalid_params', signature, value);
  // The types of a constructor come from the requester, so its arguments are decoded too.
  const created = (name: string, type: string, value: () => unknown) =>
    call(name, 'answered', `constructor(${type})`, value, { code: '0x00' });
  const batch = (name: string, calls: () => string[]) =>
    call(name, 'answered', 'multicall(bytes[])', () => calls().map((each) => `0x${each}`));
  const inBrackets = (depth: number, inner: string): string => '['.repeat(depth) + inner + ']'.repeat(depth);
  const fives = (count: number): string => times(count, () => 5).join();
  const revocation = `${selector('revokeRole(bytes32,address)')}${word(0)}${account.slice(2).padStart(64, '0')}`;
  return [
    refused('150,000 numbers', 'f(uint256[])', () => times(150_000, () => 5)),
    refused('150,000 numbers as text', 'f(uint256[])', () => `[${fives(150_000)}]`),
    refused('a string of 4.8 MB', 'f(string)', () => 'a'.repeat(4_800_000)),
    refused('a role of 500 kB', 'f(bytes32)', () => `${'A'.repeat(500_000)}_ROLE`),
    refused('a name of 500,000 marks', 'f(address)', () => '\u0301\u0316'.repeat(250_000)),
    refused('3,200 numbers in 490 brackets', `f(uint8${'[]'.repeat(490)})`, () => inBrackets(490, fives(3_200))),
    refused('490 tuples', `f(${'('.repeat(490)}bool${')'.repeat(490)})`, () => true),
    refused('parentheses in 16 brackets', `f(string${'[]'.repeat(16)})`, () => inBrackets(16, 'a(a)'.repeat(130_000))),
    refused('50,000 empty tuples', 'f(()[])', () => times(50_000, () => [])),
    created('4,000 numbers in 16 brackets', `uint8${'[]'.repeat(16)}`, () => inBrackets(16, fives(4_000))),
    created('600 numbers in 15 tuples each', `${'('.repeat(15)}uint8${')'.repeat(15)}[]`, () =>
      times(600, () => nested<unknown>(15, 5, (inner) => [inner])),
    ),
    created('4,000 addresses', 'address[]', () => times(4_000, addressOf)),
    created('4,000 roles', 'bytes32[]', () => times(4_000, (at) => `R${at}_ROLE`)),
    created('the longest string', 'string', () => 'a'.repeat(130_000)),
    batch('800 transfers', () => times(800, () => TRANSFER)),
    batch('800 revocations of the own role', () => times(800, () => revocation)),
    batch('1,300 malformed calls', () => times(1_300, () => TRANSFER.slice(0, 8))),
    batch('calls nested 700 deep', () => [nested(700, TRANSFER, (inner) => multicall(inner, 1))]),
    batch('2,000 offsets to the same 32 kB', () => [multicall('ab'.repeat(32_000), 2_000, { overlaps: true })]),
  ];
}
