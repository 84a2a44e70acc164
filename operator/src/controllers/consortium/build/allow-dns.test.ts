import { expect, test } from 'vitest';
import type { ClusterDns } from '../../../domain/workload/networking/dns.ts';
import { allowDns } from './allow-dns.ts';

const egress = (dns: ClusterDns) => allowDns({ consortium: 'c', organization: 'o', namespace: 'n' }, dns).spec.egress!;
const port53 = [
  { port: 53, protocol: 'UDP' },
  { port: 53, protocol: 'TCP' },
];

test.each([
  ['NodeLocal DNSCache', ['169.254.20.10'], []],
  ['a cache on the Service address', ['10.96.0.10', '10.96.0.10'], ['10.96.0.10/32']],
  ['IPv6', ['fd00:10::a'], ['fd00:10::a/128']],
  ['loopback, scoped and malformed addresses', ['127.0.0.53', '::1', 'fe80::1%eth0', 'dns.example'], []],
])("allows the default DNS cache address and the pods' name servers: %s", (_, nameservers, cidrs) => {
  const rule = egress({ nameservers })[0]!;
  expect(rule.to!.flatMap((peer) => peer.ipBlock?.cidr ?? [])).toEqual(['169.254.20.10/32', ...cidrs]);
  expect(rule.ports).toEqual(port53);
});

test('adds the rules of networkPolicy.dns, on port 53 unless they name ports', () => {
  const to = [{ namespaceSelector: { matchLabels: { team: 'dns' } } }];
  expect(egress({ rules: [{ to }, { to, ports: [{ port: 1053, protocol: 'UDP' }] }] }).slice(2)).toEqual([
    { to, ports: port53 },
    { to, ports: [{ port: 1053, protocol: 'UDP' }] },
  ]);
});
