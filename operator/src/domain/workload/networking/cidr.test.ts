import { expect, it } from 'vitest';
import { normalizeCidr, normalizeCidrs } from './cidr.ts';
import { peersOfHost, remotePeers } from './network-policy.ts';

it.each([
  '10.0.8.0/24',
  '0.0.0.0/0',
  '::/0',
  '::1/128',
  'fd00:0:0:1::/64',
  '10.0.8.0/33',
  '10.0.256.0/24',
  '1:::2/64',
  '10.0.8.0',
])('leaves %s unchanged, which is normalized or invalid', (cidr) => {
  expect(normalizeCidr(cidr)).toBe(cidr);
});

it('drops ranges that are equal once normalized', () => {
  expect(normalizeCidrs(['10.0.8.5/24', '10.0.8.6/24'])).toEqual(['10.0.8.0/24']);
});

it('normalizes the ranges and addresses in NetworkPolicy peers', () => {
  const [rule] = remotePeers({ cidrs: ['10.0.8.5/24'], peers: [{ host: '::ffff:192.0.2.1', port: 30303 }] });
  const peers = [...rule!.peers, ...peersOfHost('db.example', ['2001:db8::1/64'])];
  expect(peers.map(({ ipBlock }) => ipBlock?.cidr)).toEqual(['10.0.8.0/24', '192.0.2.1/32', '2001:db8::/64']);
});
