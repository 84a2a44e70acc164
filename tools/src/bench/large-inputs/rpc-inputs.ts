/** JSON-RPC: what the gateway parses or decodes itself, and odd parameters for every method. */
import { encodeHex } from '@quorum-operator/common/ethereum/rlp.ts';
import {
  LOCAL_METHODS,
  PASSED_METHODS,
  PRIVATE_METHODS,
  TRACE_METHOD,
} from '@quorum-operator/signer-sidecar/base/methods.ts';
import { rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { getAddress } from 'ethers';
import { multicall, TRANSFER } from './call-inputs.ts';
import {
  addressOf,
  BODY_BYTES,
  BODY_VALUES,
  type InputContext,
  type LargeInput,
  nested,
  shuffled,
  times,
} from './input.ts';
import { manyKeys } from './schema-inputs.ts';

const hex = (bytes: number): string => `0x${'ab'.repeat(bytes)}`;

/** @param calls the size of the batch */
function input(name: string, method: string, params: () => unknown[], expected?: string, calls = 1): LargeInput {
  const body = (): object =>
    calls === 1 ? rpc(method, params()) : times(calls, (id) => ({ ...rpc(method, params()), id }));
  return {
    name: `${method}: ${calls === 1 ? '' : `a batch of ${calls} with `}${name}`,
    route: '/',
    body,
    expected,
  };
}

function typedDataInputs({ account }: InputContext): LargeInput[] {
  const typed = (name: string, expected: string, parts: () => [types: object, message: object], calls?: number) => {
    const params = (): unknown[] => {
      const [types, message] = parts();
      return [account, { types, primaryType: 'T', domain: { name: 'a' }, message }];
    };
    return input(name, 'eth_signTypedData_v4', params, expected, calls);
  };
  const one = (type: string, value: unknown): [object, object] => [{ T: [{ name: 'a', type }] }, { a: value }];
  const long = 'n'.repeat(70_000);
  return [
    typed('9,990 values', 'answered', () => one('string[]', times(9_990, String)), 15),
    typed('150,000 values', 'invalid_params', () =>
      one(
        'uint8[]',
        times(150_000, () => 1),
      ),
    ),
    typed('a string of 5 MB', 'answered', () => one('string', 'a'.repeat(BODY_BYTES))),
    typed('a type of 150,000 dimensions', 'invalid_params', () => one(`bool${'[]'.repeat(150_000)}`, [])),
    typed('150,000 wrong fields', 'invalid_params', () => [{ T: times(150_000, () => 1) }, {}]),
    typed('9,000 wrong types', 'invalid_params', () => [manyKeys(), {}], 5),
    typed('a repeated field at each of 50 levels', 'invalid_params', () => [
      Object.fromEntries(
        times(51, (at) => [`T${at || ''}`, times(at < 50 ? 9 : 0, () => ({ name: 'a', type: `T${at + 1}` }))]),
      ),
      nested<object>(50, {}, (a) => ({ a })),
    ]),
    typed('a long name at each of 55 levels', 'invalid_params', () => [
      { T: [{ name: long, type: 'T' }, ...times(100, (at) => ({ name: `f${at}`, type: 'bool' }))] },
      nested<object>(55, {}, (inner) => ({ [long]: inner })),
    ]),
  ];
}

function transactionInputs({ account, token }: InputContext): LargeInput[] {
  // The nonce is explicit, so that no later payment waits for a transaction that is never sent.
  const signed = (name: string, expected: string | undefined, fields: () => object, calls?: number) =>
    input(
      name,
      'eth_signTransaction',
      () => [{ from: account, to: token, gas: '0x989680', nonce: '0x0', ...fields() }],
      expected,
      calls,
    );
  const accessList = (entries: number, key: unknown): object => ({
    accessList: times(entries, (at) => ({ address: addressOf(at), storageKeys: times(1_024, () => key) })),
  });
  const raw = (name: string, data: Parameters<typeof encodeHex>[0], calls?: number) =>
    input(
      name,
      'eth_sendRawTransaction',
      () => [`0x${encodeHex(['', '', '01', token.slice(2), '', data, '1b', '01', '01'])}`],
      undefined,
      calls,
    );
  return [
    signed('2,000 offsets to the same 60 kB', 'answered', () => ({
      data: `0x${multicall('ab'.repeat(60_000), 2_000, { overlaps: true })}`,
    })),
    signed('800 transfers', 'answered', () => ({ data: `0x${multicall(TRANSFER, 800)}` }), 18),
    signed('a creation of 128 KiB', 'answered', () => ({ to: undefined, data: hex(131_072) }), 18),
    signed('private data of 1 MiB', undefined, () => ({ data: `0x${multicall(TRANSFER, 6_500)}`, privateFor: [] })),
    signed('4,096 storage keys', undefined, () => accessList(4, hex(32)), 15),
    signed('150,000 wrong storage keys', 'invalid_params', () => accessList(150, 'a')),
    raw('data of 2.4 MB', hex(2_400_000).slice(2)),
    raw('data of 128 kB', hex(128_000).slice(2), 18),
    raw(
      'lists nested 2,000 deep',
      nested<Parameters<typeof encodeHex>[0]>(2_000, [], (inner) => [inner]),
    ),
    input('128 KiB', 'eth_sign', () => [account, hex(131_072)], 'answered', 18),
    input('2.4 MB', 'eth_sign', () => [account, hex(2_400_000)], 'invalid_params'),
    input('45,000 addresses', 'eth_call', () => [{ accessList: Array(45_000).fill({ address: getAddress(token) }) }]),
    input('100,000 addresses', 'eth_getLogs', () => [{ address: times(100_000, addressOf) }]),
    input('no parameters', 'eth_chainId', () => [], 'batch_too_large', 10_000),
  ];
}

const PARAMETERS: Record<string, () => unknown[]> = {
  'long hex': () => [hex(BODY_BYTES / 2)],
  'long text': () => [addressOf(1), '\ufdfa'.repeat(BODY_BYTES / 3)],
  'many parameters': () => times(BODY_VALUES, () => 1),
  'a long list': () => [addressOf(1), times(BODY_VALUES - 20_000, () => '0x1'), 'latest'],
  'many keys': () => times(5, manyKeys),
  'deep lists': () => [times(2_000, () => nested<unknown>(60, 1, (inner) => [inner]))],
};

/** Returns the named cases, and `count` pairs of a method and odd parameters. */
export function rpcInputs(context: InputContext, seed: number, count: number): LargeInput[] {
  const odd = [...LOCAL_METHODS, ...PRIVATE_METHODS, ...PASSED_METHODS, TRACE_METHOD].flatMap((method) =>
    Object.entries(PARAMETERS).map(([name, params]) => input(name, method, params)),
  );
  return [...typedDataInputs(context), ...transactionInputs(context), ...shuffled(odd, String(seed)).slice(0, count)];
}
