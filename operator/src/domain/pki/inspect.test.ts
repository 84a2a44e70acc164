import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { expect, it } from 'vitest';
import { inspect } from './inspect.ts';

const now = new Date('2026-03-01T00:00:00Z');
const ca = await createCa({ commonName: 'test CA', now, days: 10 });

it.each([
  { commonName: 'node', dnsNames: ['*.a.example', 'b.example'], ipAddresses: ['10.0.0.1', 'fd00::1'], uris: [] },
  { commonName: 'a, b+c="d"\\', dnsNames: ['a.example, dns:b.example'], ipAddresses: [], uris: [] },
  { commonName: 'nœud', dnsNames: [], ipAddresses: [], uris: ['"quoted"', "spiffe://a/b, URI:spiffe://c\\d'"] },
])('reads the names of $commonName unchanged', async (names) => {
  const { certificatePem } = await issueCertificate({ ...names, usages: ['server'], ca, now, days: 1 });
  expect(inspect(certificatePem)).toMatchObject(names);
});

it('reads a CA, which has no alternative names', () => {
  expect(inspect(ca.certificatePem)).toMatchObject({ commonName: 'test CA', dnsNames: [], ipAddresses: [], uris: [] });
});
