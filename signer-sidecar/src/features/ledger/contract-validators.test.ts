import { AbiCoder, ZeroHash } from 'ethers';
import { expect, test } from 'vitest';
import { sealBlock, sealingKey } from '../../../test/ledger/sealed-block-fixture.ts';
import { MalformedBlockError } from '../../adapters/geth/block-reader.ts';
import type { UpstreamResponse } from '../../adapters/geth/chain.ts';
import { ContractValidators } from './contract-validators.ts';
import { readSealing } from './header.ts';

const [first, second, stranger] = [sealingKey(), sealingKey(), sealingKey()];
const selects = ({ address }: typeof first) => ({
  result: AbiCoder.defaultAbiCoder().encode(['address[]'], [[address]]),
});
const error = (message: string) => ({ error: { code: -32000, message } });

/** Verifies block 9, given the contract's responses by block. Votes select the validators at other blocks. */
async function verify({ address, signing }: typeof first, responses: Record<number, UpstreamResponse>) {
  const header = { number: 9, parentHash: ZeroHash, timestamp: 1, round: 0, validators: [], transactions: [] };
  const block = { ...sealBlock({ ...header, proposer: address, committers: [signing] }), transactions: [] };
  const validators = new ContractValidators(
    { call: async () => null, batch: async (calls) => calls.map(({ params }) => responses[Number(params[1])]!) },
    { contractAfter: (number) => responses[number] && '0x88' },
  );
  const [full] = await validators.apply([{ block, receipts: [] }]);
  const sealing = readSealing(block, full!.validators);
  return sealing.fault ?? sealing.validators;
}

test('verifies a block against the set of its parent, or of the block before', async () => {
  const changed = { 7: selects(first), 8: selects(second) };
  expect(await verify(second, changed)).toEqual([second.address]);
  expect(await verify(first, changed)).toEqual([first.address]);
  expect(await verify(stranger, changed)).toBe('seals');
  expect(await verify(second, { 7: selects(first), 8: selects(first) })).toBe('seals');
});

test('rejects a header without validators where votes select them', async () => {
  expect(await verify(first, {})).toBe('seals');
});

test('accepts a sealed block without a set if the node has discarded the state', async () => {
  expect(await verify(first, { 8: error('missing trie node 56e8 (path )') })).toEqual([]);
});

test.each([error('execution reverted'), { result: '0x' }, { result: `0x${'ff'.repeat(96)}` }, { result: null }])(
  'refuses %j as a validator set',
  (response) => expect(verify(first, { 8: response })).rejects.toThrow(MalformedBlockError),
);
