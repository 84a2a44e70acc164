import { type Ca, createCa } from '@quorum-operator/common/formats/x509.ts';
import { beforeAll, describe, expect, it } from 'vitest';
import * as network from '../../test/consortium/testing.ts';
import * as signers from '../../test/hsm-signer/fixtures.ts';
import * as nodes from '../../test/quorum-node/testing.ts';
import * as tesseras from '../../test/tessera-node/testing.ts';
import { timestamp } from '../base/timestamp.ts';
import type { EnsuredCertificate } from '../domain/pki/request.ts';
import type { UserCertificate } from '../domain/pki/user-certificate.ts';
import { decide as decideConsortium } from './consortium/decide.ts';
import { expiries, expiriesOfOwner } from './consortium/expiries.ts';
import type { Observation } from './consortium/observation.ts';
import { statusOf } from './consortium/status.ts';
import { decide as decideSigner, tokenStep } from './hsm-signer/decide.ts';
import type { SignerObservation } from './hsm-signer/observation.ts';
import { status as signerStatus } from './hsm-signer/status.ts';
import { decide as decideNode } from './quorum-node/decide.ts';
import type { NodeObservation } from './quorum-node/observation.ts';
import { status as nodeStatus, verdict as nodeVerdict } from './quorum-node/status.ts';
import { decide as decideTessera } from './tessera-node/decide.ts';
import type { TesseraObservation } from './tessera-node/observation.ts';
import { status as tesseraStatus, verdict as tesseraVerdict } from './tessera-node/status.ts';

const { now } = network;
const day = 86_400_000;
const text = (days: number) => timestamp(new Date(now.getTime() + days * day));
const issued = (secretName: string): EnsuredCertificate => ({
  secretName,
  notAfter: text(90),
  renewAt: new Date(now.getTime() + 54 * day),
  fingerprint: '',
  trusts: '',
  renewed: false,
});
const provided = (days: number): UserCertificate => ({
  kind: 'usable',
  secretName: 'own-tls',
  notAfter: new Date(now.getTime() + days * day),
});

interface CertificateStatus {
  readonly conditions?: readonly { type: string; status: string; reason: string; message: string }[] | undefined;
  readonly certificates?: readonly { name: string; notAfter: string; renewAt?: string | undefined }[] | undefined;
}

function nodeStatusWith(change: Partial<NodeObservation>): CertificateStatus {
  const observation = nodes.observeServing(change);
  const findings = decideNode(observation);
  return nodeStatus(observation, nodeVerdict(observation, findings, { kind: 'none' }), now) as CertificateStatus;
}
function tesseraStatusWith(change: Partial<TesseraObservation>): CertificateStatus {
  const observation = tesseras.observe(change);
  const findings = decideTessera(observation);
  return tesseraStatus(observation, tesseraVerdict(observation, findings, { kind: 'none' }), now) as CertificateStatus;
}
function signerStatusWith(change: Partial<SignerObservation>): CertificateStatus {
  const observation = signers.observation(change);
  const findings = decideSigner(observation);
  return signerStatus(observation, findings, tokenStep(observation, findings, now), now) as CertificateStatus;
}
const valid = ({ conditions }: CertificateStatus) => conditions?.find(({ type }) => type === 'CertificatesValid');
const postgres = { host: 'db.data.svc', name: 'd', user: 'u', certificate: { secretRef: { name: 'own-tls' } } };
const database = (userCertificate: UserCertificate): TesseraObservation['database'] => ({
  kind: 'postgres',
  cloudNativePg: false,
  host: 'db.data.svc',
  port: 5432,
  name: 'd',
  user: 'u',
  secretName: 'own-tls',
  authentication: {
    kind: 'certificate',
    issued: false,
    credentials: { certificate: 'CERT', key: 'KEY' },
    given: userCertificate,
  },
  caBundle: 'CA',
  caSource: 'ConfigMap organization-ca, key ca.crt',
});

describe.each<
  [
    string,
    (
      certificates?: EnsuredCertificate[],
      problem?: string,
      known?: CertificateStatus['certificates'],
    ) => CertificateStatus,
  ]
>([
  [
    'QuorumNode',
    (certificates, certificateProblem, known) =>
      nodeStatusWith({
        certificates,
        certificateProblem,
        node: { ...nodes.quorumNode(), status: { certificates: known } } as never,
      }),
  ],
  [
    'TesseraNode',
    (certificates, certificateProblem, known) =>
      tesseraStatusWith({
        certificates,
        certificateProblem,
        tessera: { ...tesseras.tesseraNode(), status: { certificates: known } } as never,
      }),
  ],
  [
    'HsmSigner',
    (certificates, certificateProblem, known) =>
      signerStatusWith({
        certificates,
        certificateProblem,
        signer: { ...signers.signer(), status: { certificates: known } } as never,
      }),
  ],
])('%s', (kind, report) => {
  it('reports valid certificates and their expiry', () => {
    const reported = report([issued('a-tls'), issued('b-tls')]);
    expect(valid(reported)).toMatchObject({ status: 'True', reason: 'CertificatesValid' });
    expect(reported.certificates).toEqual([
      { name: 'a-tls', notAfter: text(90), renewAt: text(54) },
      { name: 'b-tls', notAfter: text(90), renewAt: text(54) },
    ]);
    const owner = { kind, metadata: { name: 'x', namespace: 'demo-alpha' }, status: reported } as never;
    expect(expiriesOfOwner(owner)).toContainEqual({ namespace: 'demo-alpha', name: 'b-tls', notAfter: text(90) });
  });

  it('reports an expired certificate that the CA cannot renew', () => {
    const reported = report(
      undefined,
      'Secret demo-alpha/a-tls needs a new certificate, but the authority is damaged',
      [
        { name: 'a-tls', notAfter: text(-1), renewAt: text(-30) },
        { name: 'b-tls', notAfter: text(9), renewAt: text(1) },
      ],
    );
    expect(valid(reported)).toMatchObject({ status: 'False', reason: 'CertificateExpired' });
    expect(valid(reported)?.message).toMatch(new RegExp(`demo-alpha/a-tls.*${text(-1)}`));
    expect(valid(reported)?.message).toContain('the authority is damaged');
    expect(valid(reported)?.message).not.toContain('b-tls');
    expect(reported.certificates).toHaveLength(2);
  });

  it('reports a certificate that is not issued yet, and sets no condition before the first check', () => {
    expect(valid(report(undefined, 'waiting for cert-manager'))).toMatchObject({
      status: 'False',
      reason: 'CertificateNotReady',
      message: 'waiting for cert-manager.',
    });
    expect(valid(report())).toBeUndefined();
  });
});

describe.each<[string, (userCertificate: UserCertificate) => CertificateStatus]>([
  [
    'TesseraNode',
    (userCertificate) =>
      tesseraStatusWith({
        certificates: [issued('a-tls')],
        database: database(userCertificate),
        tessera: tesseras.tesseraNode({ database: { postgres } }),
      }),
  ],
  [
    'HsmSigner',
    (userCertificate) =>
      signerStatusWith({
        certificates: [],
        userCertificate,
        signer: signers.signer({ database: { postgres } }),
      }),
  ],
])('%s with a user-provided database certificate', (_, report) => {
  it('reports the expiry in the status, without a renewal time', () => {
    expect(valid(report(provided(60)))).toMatchObject({ status: 'True', reason: 'CertificatesValid' });
    expect(report(provided(60)).certificates).toContainEqual({ name: 'own-tls', notAfter: text(60) });
  });

  it('names the Secret when the certificate is expiring, expired or unusable', () => {
    expect(valid(report(provided(20)))).toMatchObject({ status: 'True', reason: 'CertificateExpiring' });
    expect(valid(report(provided(-1)))).toMatchObject({ status: 'False', reason: 'CertificateExpired' });
    const broken = valid(report({ kind: 'unusable', secretName: 'own-tls', message: 'lacks tls.crt or tls.key' }));
    expect(broken).toMatchObject({ status: 'False', reason: 'CertificateInvalid' });
    for (const reported of [broken, valid(report(provided(-1))), valid(report(provided(20)))])
      expect(reported?.message).toContain('Secret demo-alpha/own-tls');
  });
});

describe('Consortium', () => {
  const cas = new Map<string, Ca>();

  beforeAll(async () => {
    for (const name of [...network.organizations, 'operator'])
      cas.set(name, await createCa({ commonName: name, now, days: 3650 }));
    cas.set('long', await createCa({ commonName: 'long', now, days: 400 }));
    cas.set('ended', await createCa({ commonName: 'ended', now: new Date(now.getTime() - 40 * day), days: 30 }));
  });

  const pem = (...names: string[]) => names.map((name) => cas.get(name)!.certificatePem).join('');
  const report = (caBundle: string, change: Record<string, string> = {}) => {
    const echo = { name: 'echo', hosted: false, remote: { enodes: [], tesseraUrls: [], cidrs: [], caBundle } };
    const of = network.consortium({ organizations: [...network.organizations.map((name) => ({ name })), echo] });
    const base = network.organizations.reduce(
      (all, name) => network.withOrganization(all, name, { ca: { kind: 'present', value: pem(change[name] ?? name) } }),
      network.observe(of),
    );
    const observation: Observation = {
      ...base,
      operatorCa: { ...base.operatorCa, caPem: pem('operator') },
    };
    const status = statusOf(observation, decideConsortium(observation));
    return { status, consortium: { ...of, status } };
  };

  it("reports the expiry of every CA, including remote organizations', in status and metrics", () => {
    const { status, consortium } = report(pem('long', 'ended'));
    expect(valid(status as CertificateStatus)).toMatchObject({ status: 'True', reason: 'CertificatesValid' });
    expect(status.organizations).toContainEqual({ name: 'echo', caNotAfter: text(400) });
    expect(status.organizations).toContainEqual({ name: 'alpha', namespace: 'demo-alpha', caNotAfter: text(3650) });
    const reported = expiries(consortium);
    expect(reported).toContainEqual({ namespace: '', name: 'demo/echo', notAfter: text(400) });
    expect(reported).toContainEqual({ namespace: 'demo-alpha', name: 'organization-ca', notAfter: text(3650) });
    expect(reported).toContainEqual({
      namespace: 'quorum-operator',
      name: 'quorum-operator-client-tls',
      notAfter: '2026-06-01T00:00:00Z',
    });
  });

  it.each<[string, string, string[], 'False']>([
    ['expired', 'CertificateExpired', ['ended'], 'False'],
    ['unreadable', 'CertificateInvalid', [], 'False'],
  ])('reports a remote organization whose CA is %s, without affecting Ready', (_, reason, names, status) => {
    const reported = report(
      names.length > 0 ? pem(...names) : '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n',
    ).status;
    expect(valid(reported as CertificateStatus)).toMatchObject({
      status,
      reason,
      message: expect.stringContaining('echo'),
    });
    const ready = reported.conditions?.find(({ type }) => type === 'Ready');
    expect(ready?.reason).not.toMatch(/^Certificate/);
  });

  it("the Consortium is not Ready when a hosted organization's CA has expired", () => {
    const { conditions } = report(pem('long'), { bravo: 'ended' }).status;
    expect(conditions?.find(({ type }) => type === 'Ready')).toMatchObject({
      status: 'False',
      reason: 'CertificateExpired',
    });
    expect(conditions?.find(({ type }) => type === 'CertificatesValid')?.message).toContain('organization bravo');
  });
});
