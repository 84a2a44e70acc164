import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { expect, it } from 'vitest';
import { observe } from '../../../test/tessera-node/testing.ts';
import { TRUSTS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { trustedIn } from '../../domain/pki/request.ts';
import { peerCas } from './peer-cas.ts';

/** One certificate per letter. */
const bundle = (letters: string): string =>
  [...letters].map((letter) => `-----BEGIN CERTIFICATE-----\n${btoa(letter)}\n-----END CERTIFICATE-----\n`).join('');

const members = { alpha: 'a', bravo: 'b', charlie: 'c' };

// Organizations alpha and bravo have a Tessera.
it.each<[string, Record<string, string>, string, string]>([
  ['a new Tessera trusts only organizations with a Tessera', members, '', 'ab'],
  ['the trusted CAs are unchanged when an organization without Tessera joins', { ...members, delta: 'd' }, 'ab', 'ab'],
  [
    'the trusted CAs are unchanged when an organization without Tessera rotates its CA',
    { ...members, charlie: 'cC' },
    'ab',
    'ab',
  ],
  ["a peer's new CA is added when it rotates", { ...members, bravo: 'bB' }, 'ab', 'abB'],
  ["a peer's old CA is dropped when it is retired", { ...members, bravo: 'B' }, 'abB', 'aB'],
  ["an organization's CA is added when it gets its first Tessera", members, 'a', 'ab'],
  ["a Tessera keeps a member's CA that it trusts but does not need", { ...members, delta: 'd' }, 'abc', 'abc'],
  ["an organization's CA is dropped when it leaves", { alpha: 'a', bravo: 'b' }, 'abc', 'ab'],
  [
    'a trusted organization without Tessera is dropped when it rotates its CA',
    { ...members, charlie: 'cC' },
    'abc',
    'ab',
  ],
])('%s', (_, owners, current, expected) => {
  const annotations = { [TRUSTS_ANNOTATION]: trustedIn(bundle(current)) };
  const statefulSet = current ? partial<StatefulSet>({ spec: { template: { metadata: { annotations } } } }) : undefined;
  const fingerprints = Object.entries(owners).map(([name, letters]) => [name, trustedIn(bundle(letters))]);
  const caBundles = {
    members: bundle(Object.values(owners).join('')),
    memberOwners: JSON.stringify(Object.fromEntries(fingerprints)),
  };
  expect(peerCas(observe({ caBundles, statefulSet })).join('')).toBe(bundle(expected));
});

it('trusts all members until the owners of the CAs are known', () => {
  expect(peerCas(observe({ caBundles: { members: bundle('abc') } })).join('')).toBe(bundle('abc'));
});
