import { generateKeyPairSync, type KeyPairKeyObjectResult } from 'node:crypto';
import { DAY_MS, USAGE_OID } from '../../src/formats/x509.ts';
import {
  type CertificateFields,
  caExtensions,
  distinguishedName,
  leafExtensions,
  publicKeyInfo,
  signCertificate,
} from '../../src/formats/x509-encode.ts';

export interface Credential {
  certificate: string;
  key: string;
}

export interface Subject {
  commonName: string;
  /** Kubernetes reads the organizations of a client certificate as groups. */
  organizations?: string[];
}

export interface Request {
  subject: Subject;
  usage: 'client' | 'server';
  dns?: string[];
  /** IPv4 addresses. */
  ips?: string[];
}

/** The CA of a throwaway cluster: P-256, valid for one year. */
export interface Ca extends Credential {
  issue(request: Request): Credential;
}

export function createCa(commonName: string): Ca {
  const newKeys = (): KeyPairKeyObjectResult => generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const own = newKeys();
  const issuer = distinguishedName(commonName);
  const certify = (
    keys: KeyPairKeyObjectResult,
    fields: Pick<CertificateFields, 'subject' | 'extensions'>,
  ): Credential => ({
    certificate: signCertificate(
      { ...fields, issuer, subjectPublicKeyInfo: publicKeyInfo(keys.publicKey) },
      { notBefore: new Date(Date.now() - DAY_MS), notAfter: new Date(Date.now() + 365 * DAY_MS) },
      own.privateKey,
    ),
    key: keys.privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
  });
  return {
    ...certify(own, { subject: issuer, extensions: caExtensions() }),
    issue: ({ subject: { commonName, organizations = [] }, usage, dns, ips }) =>
      certify(newKeys(), {
        subject: distinguishedName(
          commonName,
          organizations.map((organization) => ['O', organization]),
        ),
        extensions: leafExtensions([USAGE_OID[usage]], { dnsNames: dns, ipAddresses: ips }),
      }),
  };
}
