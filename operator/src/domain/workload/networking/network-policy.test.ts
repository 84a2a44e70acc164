import { describe, expect, it } from 'vitest';
import { peersOfHost, policySpec } from './network-policy.ts';

describe('the NetworkPolicy peers of a host', () => {
  it.each([
    ['192.0.2.7', [{ ipBlock: { cidr: '192.0.2.7/32' } }]],
    ['[2001:db8::7]', [{ ipBlock: { cidr: '2001:db8::7/128' } }]],
    ['2001:db8::7', [{ ipBlock: { cidr: '2001:db8::7/128' } }]],
    ['db.data.svc', [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'data' } } }]],
    ['db.data.svc.cluster.local', [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'data' } } }]],
    ['db.example.com', [{ ipBlock: { cidr: '0.0.0.0/0' } }, { ipBlock: { cidr: '::/0' } }]],
  ])('derives the peers from %s', (host, peers) => expect(peersOfHost(host)).toEqual(peers));

  it('allows only the declared ranges for a name outside the cluster', () => {
    const declared = [{ ipBlock: { cidr: '192.0.2.0/28' } }];
    expect(peersOfHost('db.example.com', ['192.0.2.0/28'])).toEqual(declared);
    expect(peersOfHost('db.data.svc', ['192.0.2.0/28'])).toEqual([...peersOfHost('db.data.svc'), ...declared]);
  });

  it('allows only the labelled pods when pod labels are given', () => {
    const [namespace] = peersOfHost('db.data.svc');
    const pods = { ...namespace, podSelector: { matchLabels: { app: 'postgres' } } };
    expect(peersOfHost('db.data.svc', [], { app: 'postgres' })).toEqual([pods]);
  });
});

describe('a NetworkPolicy', () => {
  it('drops rules without peers, which would allow every peer', () => {
    const spec = policySpec({ a: 'b' }, [{ port: 1, peers: [] }], [{ port: 2, peers: [] }]);
    expect(spec).toMatchObject({ ingress: [], egress: [], policyTypes: ['Ingress', 'Egress'] });
  });
});
