import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { beforeAll, describe, expect, it } from 'vitest';
import { timestamp } from '../../base/timestamp.ts';
import { type CertificateView, certificatesValid } from './condition.ts';
import { LIFETIME_ANNOTATION } from './lifetime.ts';
import type { EnsuredCertificate } from './request.ts';
import { secretData } from './secrets.ts';
import { certificateStatuses } from './status.ts';
import { type UserCertificate, userCertificate } from './user-certificate.ts';

const now = new Date('2026-03-01T00:00:00Z');
const day = 86_400_000;
const days = (count: number) => new Date(now.getTime() + count * day);
const text = (time: Date) => timestamp(time);

const issued = (secretName: string, end: number, renew = end * 0.6): EnsuredCertificate => ({
  secretName,
  notAfter: text(days(end)),
  renewAt: days(renew),
  fingerprint: '',
  trusts: '',
  renewed: false,
});
const provided = (end: number): UserCertificate => ({ kind: 'usable', secretName: 'own-tls', notAfter: days(end) });

const view = (change: Partial<CertificateView>): CertificateView => ({
  owner: { metadata: { name: 'a', namespace: 'demo-alpha' } },
  now,
  ...change,
});

describe('condition CertificatesValid', () => {
  it.each<[string, Partial<CertificateView>, string, string, string]>([
    [
      'is True when all certificates are valid',
      { certificates: [issued('a-tls', 90)] },
      'True',
      'CertificatesValid',
      'valid',
    ],
    ['is True without certificates', { certificates: [] }, 'True', 'CertificatesValid', 'no certificates'],
    [
      'is False when a certificate has expired and its CA cannot issue',
      {
        known: [{ name: 'a-tls', notAfter: text(days(-1)), renewAt: text(days(-30)) }],
        problem: 'Secret demo-alpha/a-tls needs a new certificate, but the authority is gone',
      },
      'False',
      'CertificateExpired',
      `demo-alpha/a-tls.*${text(days(-1))}.*the authority is gone`,
    ],
    [
      'is False when a user-provided certificate has expired',
      { certificates: [issued('a-tls', 90)], given: [provided(-1)] },
      'False',
      'CertificateExpired',
      `demo-alpha/own-tls.*${text(days(-1))}.*user-provided`,
    ],
    [
      'warns when a user-provided certificate expires soon',
      { given: [provided(10)] },
      'True',
      'CertificateExpiring',
      `demo-alpha/own-tls.*${text(days(10))}`,
    ],
    [
      'warns when a renewal is overdue',
      { certificates: [issued('a-tls', 20, -1)] },
      'True',
      'CertificateExpiring',
      `demo-alpha/a-tls.*${text(days(20))}.*overdue`,
    ],
    [
      'is False when a user-provided certificate is unusable',
      { given: [{ kind: 'unusable', secretName: 'own-tls', message: 'is missing tls.crt or tls.key' }] },
      'False',
      'CertificateInvalid',
      'demo-alpha/own-tls is missing tls.crt or tls.key',
    ],
    [
      'is False until the certificate is issued',
      { problem: 'waiting for Secret demo-alpha/organization-ca' },
      'False',
      'CertificateNotReady',
      'waiting for Secret demo-alpha/organization-ca.',
    ],
  ])('%s', (_, change, status, reason, message) => {
    const condition = certificatesValid(view(change));
    expect(condition).toMatchObject({ type: 'CertificatesValid', status, reason });
    expect(condition.message).toMatch(new RegExp(message));
  });

  it('mentions an invalid lifetime annotation', () => {
    const owner = { metadata: { name: 'a', annotations: { [LIFETIME_ANNOTATION]: 'long' } } };
    expect(certificatesValid(view({ owner, certificates: [] })).message).toContain('from 5m to 365d');
  });

  it('warns about a CloudNativePG certificate only after its renewal, due seven days before expiry, is missed', () => {
    const renewed = (end: number) => [{ ...provided(end), renewed: true }];
    expect(certificatesValid(view({ given: renewed(7) }))).toMatchObject({ reason: 'CertificatesValid' });
    expect(certificatesValid(view({ given: renewed(5) }))).toMatchObject({ reason: 'CertificateExpiring' });
  });
});

describe('status.certificates', () => {
  it('lists issued certificates with their renewal time, and user-provided ones without', () => {
    expect(certificateStatuses([issued('a-tls', 90)], [], [provided(30)])).toEqual({
      certificates: [
        { name: 'a-tls', notAfter: text(days(90)), renewAt: text(days(54)) },
        { name: 'own-tls', notAfter: text(days(30)) },
      ],
    });
  });

  it('keeps previous entries when nothing was reconciled, but refreshes user-provided ones', () => {
    const known = [
      { name: 'a-tls', notAfter: text(days(90)) },
      { name: 'own-tls', notAfter: text(days(1)) },
    ];
    expect(certificateStatuses(undefined, known)).toEqual({ certificates: known });
    expect(certificateStatuses(undefined, known, [provided(30)]).certificates).toContainEqual({
      name: 'own-tls',
      notAfter: text(days(30)),
    });
    expect(certificateStatuses(undefined, undefined)).toEqual({});
  });
});

describe('a user-provided certificate', () => {
  let ca: Ca;
  const secret = (data: Record<string, string>): Secret => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'own-tls' },
    data: secretData(data),
  });
  const issue = () => issueCertificate({ ca, commonName: 'db', usages: ['client'], now, days: 30 });

  beforeAll(async () => {
    ca = await createCa({ commonName: 'own', now, days: 365 });
  });

  it("reads the certificate's expiry time", async () => {
    const { certificatePem, keyPem } = await issue();
    expect(userCertificate('own-tls', secret({ 'tls.crt': certificatePem, 'tls.key': keyPem }))).toEqual({
      kind: 'usable',
      secretName: 'own-tls',
      notAfter: days(30),
    });
  });

  it("recognizes from the Secret's owner that CloudNativePG renews the certificate", async () => {
    const { certificatePem, keyPem } = await issue();
    const own = secret({ 'tls.crt': certificatePem, 'tls.key': keyPem });
    const owner = { apiVersion: 'postgresql.cnpg.io/v1', kind: 'DatabaseRole', name: 'payloads-app', uid: '1' };
    own.metadata.ownerReferences = [owner];
    expect(userCertificate('own-tls', own)).toMatchObject({ kind: 'usable', renewed: true });
  });

  it.each<[string, (one: string, other: string) => Secret | undefined, string]>([
    ['is missing', () => undefined, 'exist'],
    ['has no key', (one) => secret({ 'tls.crt': one }), 'missing.*tls.key'],
    ['is not PEM', (_, key) => secret({ 'tls.crt': 'x', 'tls.key': key }), 'tls.crt.*PEM certificate'],
    [
      "has another certificate's key",
      (one, key) => secret({ 'tls.crt': one, 'tls.key': key }),
      'tls.key.*match.*tls.crt',
    ],
    ['has an invalid key', (one) => secret({ 'tls.crt': one, 'tls.key': 'hunter2' }), 'tls.key.*PEM key'],
  ])('reports a certificate that %s without quoting its content', async (_, of, message) => {
    const [{ certificatePem }, { keyPem }] = [await issue(), await issue()];
    const read = userCertificate('own-tls', of(certificatePem, keyPem));
    expect(read).toMatchObject({ kind: 'unusable', message: expect.stringMatching(message) });
    expect(JSON.stringify(read)).not.toContain('hunter2');
  });
});
