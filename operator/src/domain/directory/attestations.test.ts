import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { expect, test } from 'vitest';
import { consortium, now, observe } from '../../../test/consortium/testing.ts';
import { decide } from '../../controllers/consortium/decide.ts';
import type { Observation } from '../../controllers/consortium/observation.ts';
import { statusOf } from '../../controllers/consortium/status.ts';
import { attestationEnds, attestationsCurrent, attestationsDue } from './attestations.ts';

const proof = { url: 'https://audit.example/a.pdf', sha256: 'a'.repeat(64), by: 'A. Auditor', date: '2025-01-01' };
const attested = (expires: string) =>
  consortium({ attestations: [{ ...proof, control: 'tessera.allowlist-mfa', subject: 'alpha', expires }] });

test('an attestation is valid until the end of its last day', () => {
  const [end] = attestationEnds(attested('2026-06-30').spec);
  expect(end).toEqual({ control: 'tessera.allowlist-mfa', subject: 'alpha', end: new Date('2026-07-01T00:00:00Z') });
});

test.each([
  ['2026-05-31T23:59:59Z', 'True', 'AttestationsCurrent'],
  ['2026-06-01T00:00:00Z', 'True', 'AttestationEnding'],
  ['2026-06-30T23:59:59Z', 'True', 'AttestationEnding'],
  ['2026-07-01T00:00:00Z', 'False', 'AttestationExpired'],
])('at %s the condition is %s, %s', (time, status, reason) => {
  const condition = attestationsCurrent(attested('2026-06-30'), new Date(time));
  expect(condition).toMatchObject({ type: 'AttestationsCurrent', status, reason });
  expect(condition?.message).toMatch(/tessera\.allowlist-mfa.* alpha.*2026-06-30/);
});

test('documents count as attestations of consortium.documents', () => {
  const of = consortium({ documents: { governance: { ...proof, expires: '2026-01-31' } } });
  expect(attestationsCurrent(of, new Date('2026-03-01T00:00:00Z'))).toMatchObject({
    reason: 'AttestationExpired',
    message: expect.stringMatching(/consortium\.documents.* governance.*2026-01-31/),
  });
});

test('the next check is due when the condition would change', () => {
  const of = attested('2026-06-30');
  const ending = new Date('2026-06-01T00:00:00Z');
  expect(attestationsDue(of, new Date('2026-03-01T00:00:00Z'))).toEqual(ending);
  expect(attestationsDue(of, ending)).toEqual(new Date('2026-07-01T00:00:00Z'));
  expect(attestationsDue(of, new Date('2026-07-01T00:00:00Z'))).toBeUndefined();
});

test('the status has the condition only while the spec has attestations', async () => {
  const { certificatePem: caPem } = await createCa({ commonName: 'demo', now, days: 3650 });
  const { operatorCa } = observe();
  const change: Partial<Observation> = { operatorCa: { ...operatorCa, caPem }, organizations: [] };
  const observed = observe(attested('2026-03-05'), change);
  const status = statusOf(observed, decide(observed));
  const find = ({ conditions }: typeof status) => conditions?.find(({ type }) => type === 'AttestationsCurrent');
  expect(find(status)).toMatchObject({ status: 'True', reason: 'AttestationEnding', observedGeneration: 1 });
  const without = observe(consortium({}, status), change);
  expect(find(statusOf(without, decide(without)))).toBeUndefined();
});
