import { describe, expect, test } from 'vitest';
import type { RpcError } from '../../base/errors.ts';
import { parseTransaction } from './fields.ts';

const from = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed';
const to = `0x${'cd'.repeat(20)}`;
const key = `${'A'.repeat(43)}=`;
const parse = (fields: Record<string, unknown>) => parseTransaction([{ from, to, ...fields }], 83210);

describe('parseTransaction', () => {
  test('lower-cases addresses and bytes, parses quantities and treats null as absent', () => {
    expect(parse({ value: '0xA', gas: '0x5208', nonce: '0x7', data: '0xFF', gasPrice: null, type: '0x0' })).toEqual({
      from: from.toLowerCase(),
      to,
      value: 10n,
      gas: 21000n,
      nonce: 7,
      data: '0xff',
      type: 0,
    });
  });

  test('accepts input alone or equal to data', () => {
    expect(parse({ input: '0x01' }).data).toBe('0x01');
    expect(parse({ input: '0xAB', data: '0xab' }).data).toBe('0xab');
  });

  const secret = { data: '0x01', privateFor: [key] };
  test.each<[object, object]>([
    [{ gasLimit: '0x5208' }, { gas: '0x5208' }],
    [{ gasLimit: 21000, gas: '0x5208' }, { gas: '0x5208' }],
    [{ gasLimit: '21000' }, { gas: '0x5208' }],
    [{ data: '' }, {}],
    [{ data: '0x', input: '' }, {}],
    [{ chainId: 83210 }, {}],
    [{ chainId: '0x01450A', gasLimit: '0x005208' }, { gas: '0x5208' }],
    [{ overwrite: false }, {}],
    [{ privacyFlag: 0 }, {}],
    [{ privacyFlag: '0x0', privateFrom: '', privateFor: null, mandatoryFor: [], isPrivate: false }, {}],
    [{ ...secret, isPrivate: true, restriction: 'restricted', privacyGroupId: null, privateFrom: '' }, secret],
    [
      { ...secret, type: '0x2', maxFeePerGas: '0x0', maxPriorityFeePerGas: '0x0', accessList: [] },
      { ...secret, gasPrice: '0x0' },
    ],
  ])('parses %j as %j', (sent, meant) => {
    expect(parse({ ...sent })).toEqual(parse({ ...meant }));
    expect(parse({ ...sent }).private).toEqual('privateFor' in meant ? { privateFor: [key] } : undefined);
  });

  test.each([
    [{ input: '0x01', data: '0x02' }, /data .*input/],
    [{ value: 10 }, 'value'],
    [{ value: '10' }, 'value'],
    [{ value: '0x' }, 'value'],
    [{ value: '0x01' }, /value: .*zeros/],
    [{ value: '-0x1' }, 'value'],
    [{ value: `0x1${'0'.repeat(64)}` }, 'below 2^256'],
    [{ nonce: `0x${'f'.repeat(16)}` }, 'below 2^53'],
    [{ to: '0x12' }, /to: .*address/],
    [{ to: '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee' }, /to: .*checksum/],
    [{ from: undefined }, 'from'],
    [{ data: '0x1' }, /data: .*even/],
    [{ data: `0x${'00'.repeat(128 * 1024 + 1)}` }, /data: .*131072/],
    [{ data: `0x${'00'.repeat(1024 * 1024 + 1)}`, privateFor: [] }, /data: .*1048576/],
    [{ data: '0x1g' }, 'data:'],
    [{ overwrite: false, privatefor: [] }, /unknown.*privatefor/],
    [{ type: '0x3' }, 'type'],
    [{ chainId: '0x1' }, /chainId .*\b1\b.*83210/],
    [{ gasLimit: '0x5208', gas: '0x5209' }, /gas .*gasLimit/],
    [{ gasLimit: -1 }, 'gasLimit'],
    [{ gasLimit: 1.5 }, 'gasLimit'],
    [{ chainId: 1 }, /chainId .*\b1\b.*83210/],
    [{ data: '', input: '0x01' }, /data .*input/],
    [{ private_for: [] }, /unknown.*private_for/],
    [{ isPrivate: true }, /privateFor .*missing/],
    [{ isPrivate: true, privateFor: null }, /privateFor .*missing/],
    [{ isPrivate: false, privateFor: [], data: '0x01' }, /isPrivate.*privateFor .*given/],
    [{ privacyFlag: 1 }, 'privateFor:'],
    [{ privacyFlag: 0, privateFrom: key }, 'privateFor:'],
    [{ mandatoryFor: [key] }, 'privateFor:'],
    [{ privacyGroupId: key }, /privacyGroupId: .*GoQuorum/],
    [{ privacyGroupId: key, privateFor: [], data: '0x01' }, /privacyGroupId: .*GoQuorum/],
    [{ restriction: 'unrestricted', privateFor: [], data: '0x01' }, 'restriction'],
    [{ privateFor: [], data: '0x01', maxFeePerGas: '0x1' }, 'legacy'],
    [{ privateFor: [], data: '0x01', maxFeePerGas: '0x0', maxPriorityFeePerGas: '0x1' }, 'legacy'],
    [{ privateFor: [], data: '0x01', accessList: [{ address: to, storageKeys: [] }] }, 'accessList'],
    [{ accessList: [{ address: to, storageKeys: ['0x1'] }] }, '32 bytes'],
    [{ to: undefined }, 'neither "to" nor "data"'],
  ])('refuses invalid fields and names them: case %#', (fields, why) => {
    try {
      parse(fields as Record<string, unknown>);
    } catch (error) {
      expect((error as RpcError).code).toBe(-32602);
      expect((error as RpcError).message).toMatch(why);
      return;
    }
    throw new Error('accepted');
  });

  test.each([[undefined], [[]], [{}], [[{}, {}]], [[null]], [['0x']]])('refuses the params %j', (params) => {
    expect(() => parseTransaction(params, 83210)).toThrow(
      expect.objectContaining({ data: expect.objectContaining({ reason: 'invalid_params' }) }),
    );
  });
});
