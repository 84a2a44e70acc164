import { getAddress } from 'ethers';
import { expect, test } from 'vitest';
import { obstacleTo, planEdits, type RequestedPayee, withEdits } from './edits.ts';
import { mergePayees } from './merge.ts';

const at = (number: number) => getAddress(`0x${'ab'.repeat(16)}${number.toString(16).padStart(8, '0')}`);
const [ACME, BOLT] = [
  { name: 'Acme GmbH', address: at(1) },
  { name: "O'Bolt AG", address: at(2) },
];
const lists = { spec: [ACME], own: [BOLT] };
const plan = (...requested: RequestedPayee[]) =>
  planEdits(
    lists,
    requested.map((each, index) => ({ line: index + 1, ...each })),
  );

test.each<[string, RequestedPayee[], object[]]>([
  ['a new payee', [{ name: 'Cargo', address: at(3).toLowerCase() }], [{ name: 'Cargo', address: at(3) }]],
  ['a retyped name', [{ name: 'o’bolt  ag', address: at(3) }], [{ ...BOLT, address: at(3), formerAddress: at(2) }]],
  ['a pasted name', [{ name: ' Cargo\u00a0\nLtd', address: at(3) }], [{ name: 'Cargo Ltd', address: at(3) }]],
  ['a removal', [{ name: "O'BOLT AG" }], [{ name: BOLT.name, formerAddress: at(2) }]],
  [
    'a new name',
    [{ name: BOLT.name }, { name: 'Bolt SE', address: at(2) }],
    [
      { name: 'Bolt SE', address: at(2) },
      { name: BOLT.name, formerAddress: at(2) },
    ],
  ],
  ['an export of both lists', [ACME, BOLT], []],
  [
    'a repeated row',
    [
      { name: 'Cargo', address: at(3) },
      { name: 'CARGO', address: at(3) },
    ],
    [{ name: 'Cargo', address: at(3) }],
  ],
])('plans the edits of %s', async (_, requested, edits) => {
  const { errors, edits: planned } = await plan(...requested);
  expect({ errors, edits: planned }).toEqual({ errors: [], edits });
});

test.each<[string, RequestedPayee[], string]>([
  ['another address for a name in spec.payees', [{ ...ACME, address: at(3) }], 'declared_payee'],
  ['a look-alike of a name in spec.payees', [{ name: '\u0410cme GmbH', address: at(3) }], 'declared_payee'],
  ['another name for an address in spec.payees', [{ name: 'Cargo', address: at(1) }], 'declared_payee'],
  ['the removal of a payee in spec.payees', [{ name: ACME.name }], 'declared_payee'],
  ['a look-alike of an own payee', [{ name: "0'Bolt AG", address: at(3) }], 'conflicting_payee'],
  ['a second name for an address', [{ name: 'Cargo', address: at(2) }], 'conflicting_payee'],
  ['the removal of an unknown name', [{ name: 'Bolt' }], 'unknown_payee'],
  ['a removal and a new address of one payee', [{ name: BOLT.name }, { ...BOLT, address: at(3) }], 'repeated_payee'],
  ['an empty address', [{ ...BOLT, address: '' }], 'invalid_address'],
  ['a wrong checksum', [{ name: 'Cargo', address: `0xAB${'ab'.repeat(19)}` }], 'invalid_address'],
  ['an address without 0x', [{ name: 'Cargo', address: 'ab'.repeat(20) }], 'invalid_address'],
  ...['', '---', 'Car\u200bgo', 'Car\0go', 'Cargo\ud800', 'Cargo 0xab12', 'x'.repeat(71), '\ufdfa'.repeat(15)].map(
    (name): [string, RequestedPayee[], string] => [
      `the name ${JSON.stringify(name)}`,
      [{ name, address: at(3) }],
      'invalid_name',
    ],
  ),
])('refuses %s', async (_, requested, reason) => {
  expect((await plan(...requested)).errors).toMatchObject([{ reason, line: requested.length }]);
});

test('counts both lists against the limit, and still allows a removal above it', async () => {
  const many = (count: number, from: number) =>
    Array.from({ length: count }, (_, n) => ({ name: `Farm ${from + n}`, address: at(from + n) }));
  const full = { spec: many(1_000, 10), own: many(1_000, 5_000) };
  expect((await planEdits(full, [ACME])).errors).toMatchObject([{ reason: 'too_many_payees' }]);
  expect((await planEdits({ ...full, spec: many(2_000, 10) }, [{ name: 'Farm 5000' }])).errors).toEqual([]);
});

test('edits that were shown as a new payee never become a change of address', async () => {
  const { edits } = await plan({ name: 'Cargo', address: at(3) });
  const withOwn = (name: string) => ({ ...lists, own: withEdits(lists.own, [{ name, address: at(4) }]) });
  expect(await obstacleTo(withOwn('Delta'), edits)).toBeUndefined();
  expect(await obstacleTo(withOwn('Cargo'), edits)).toBeDefined();
  expect(await obstacleTo(withOwn('cargo'), edits)).toBeDefined();
});

test.each([
  ['its name', { ...BOLT, address: at(3) }],
  ['a look-alike of its name', { name: 'OBolt AG', address: at(3) }],
  ['its address', { name: 'Cargo', address: at(2).toLowerCase() }],
])('an own payee and an entry of spec.payees with %s are both left out', (_, spec) => {
  expect(mergePayees([ACME, spec], [BOLT])).toEqual({
    payees: [ACME],
    conflicts: [{ organization: BOLT, spec }],
    shared: [],
  });
});
