import { expect, test } from 'vitest';
import { NODES } from '../../test/import/stand-in-node.ts';
import type { Observation } from './observe.ts';
import { type PeerOptions, resolvePeers } from './peers.ts';

const [self, other] = [NODES[0]!, NODES[1]!];
const at = (endpoint: string): string => `enode://${other.publicKey}@${endpoint}`;
const observer = (endpoint: string, inbound: boolean, remoteAddress = endpoint, host = '127.0.0.1') => ({
  origin: `http://${host}:8545`,
  enode: self.enode,
  peers: [{ enode: at(endpoint), network: { inbound, remoteAddress } }],
});
const itself = (endpoint: string, host = '127.0.0.1') => ({ origin: `http://${host}:8545`, enode: at(endpoint) });

test.each<[string, Partial<Observation>[], Partial<PeerOptions>, string]>([
  ['a dialled peer', [observer('192.0.2.7:21000', false)], {}, '192.0.2.7:21000 192.0.2.7/32'],
  ['IPv6', [observer('[2001:db8::7]:1', false)], {}, '[2001:db8::7]:1 2001:db8::7/128'],
  ['a peer with a host name', [observer('b.example:1', false, '192.0.2.7:1')], {}, 'b.example:1 192.0.2.7/32'],
  ['an inbound peer', [observer('192.0.2.7:51234', true)], {}, '192.0.2.7:30303 192.0.2.7/32 assumed'],
  ['an inbound peer on a shared host', [observer(`${self.host}:51234`, true)], {}, 'problem'],
  [
    'an inbound peer that advertises loopback',
    [observer('192.0.2.7:51234', true), itself('127.0.0.1:7')],
    {},
    '192.0.2.7:7 192.0.2.7/32 assumed',
  ],
  ['loopback', [itself('127.0.0.1:7')], {}, 'problem'],
  ['an unspecified address', [itself('[::]:7', 'localhost')], {}, 'problem'],
  ['loopback behind a remote RPC URL', [itself('0.0.0.0:7', '192.0.2.7')], {}, '192.0.2.7:7 192.0.2.7/32 assumed'],
  ['loopback with --peer-host', [itself('127.0.0.1:7')], { host: '192.0.2.8' }, '192.0.2.8:7 192.0.2.8/32'],
  [
    'a listed peer',
    [observer('192.0.2.7:51234', true)],
    { enodes: [at('192.0.2.9:9?raftport=1')] },
    '192.0.2.9:9 192.0.2.9/32',
  ],
  [
    'a placeholder in the list',
    [observer('192.0.2.7:7', false)],
    { enodes: [at('0.0.0.0:1')] },
    '192.0.2.7:7 192.0.2.7/32',
  ],
  [
    '--peer',
    [itself('192.0.2.7:7')],
    { endpoints: new Map([[other.address, { host: '192.0.2.9', port: 9 }]]) },
    '192.0.2.9:9 192.0.2.9/32',
  ],
  ['a host with shell characters', [itself('$(id):7')], {}, 'problem'],
])('resolves the address of %s', (_, nodes, options, expected) => {
  const peers = resolvePeers(nodes as Observation[], { endpoints: new Map(), enodes: [], ...options });
  const { enode, cidrs, assumption, problem } = peers.find(({ address }) => address === other.address)!;
  const found = [/@(.*)\?/.exec(enode)![1], ...cidrs, ...(assumption ? ['assumed'] : [])].join(' ');
  expect(problem ? 'problem' : found).toBe(expected);
});
