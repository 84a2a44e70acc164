import { expect, test } from 'vitest';
import { normalizedParams } from './call-params.ts';

const normalized = (transaction: unknown, method = 'eth_call') =>
  normalizedParams({ method, params: [transaction, 'latest'] });

test.each([
  [{ input: '0x01' }, { data: '0x01' }],
  [{ INPUT: '0x01', data: null }, { data: '0x01' }],
  [{ input: '0xAB', data: '0xab' }, { data: '0xab' }],
  [{ input: null, Data: '0x01' }, { data: '0x01' }],
  [
    { data: '', gasLimit: '0x1' },
    { data: '0x', gasLimit: '0x1' },
  ],
  [{ privacyFlag: 0, privateFor: null, privateFrom: '', mandatoryFor: [], isPrivate: false }, {}],
  [{ privacyFlag: 1, privateFor: [], isPrivate: true }, {}],
  [
    { privatefor: [], privateFrom: 'x' },
    { privatefor: [], privateFrom: 'x' },
  ],
  ['no object', 'no object'],
])('normalizes %j to %j', (sent, passed) => {
  expect(normalized(sent)).toEqual([passed, 'latest']);
});

test.each(['eth_call', 'eth_estimateGas', 'eth_createAccessList'])(
  '%s refuses different values in data and input',
  (method) => {
    expect(() => normalized({ data: '0x01', input: '0x02' }, method)).toThrow('differ');
    expect(() => normalized({ data: '0x', Input: '0x02' }, method)).toThrow('differ');
  },
);

test('leaves the parameters of other methods unchanged', () => {
  expect(normalized({ input: '0x01' }, 'eth_getLogs')).toEqual([{ input: '0x01' }, 'latest']);
});
