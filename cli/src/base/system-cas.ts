import { readFileSync } from 'node:fs';
import tls, { type SecureContext } from 'node:tls';

/** CA bundles of Debian and Alpine, Red Hat, SUSE, and macOS (without its keychain). */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** Trusts the operating system's CAs in addition to those of Node.js, which lack a company's own CA. */
export function systemCas(): SecureContext {
  const trusted = tls.createSecureContext();
  // The option `ca` would replace the defaults, which Node.js 20 cannot list.
  for (const pem of tls.getCACertificates?.('system') ?? readBundles()) trusted.context.addCACert(pem);
  return trusted;
}

/** For Node.js before 22.15. Repeats NODE_EXTRA_CA_CERTS, which an extended context may not inherit there. */
function readBundles(): string[] {
  const { SSL_CERT_FILE: named, NODE_EXTRA_CA_CERTS: extra } = process.env;
  return [...(named ? [named] : BUNDLES).flatMap(readIfPresent).slice(0, 1), ...(extra ? readIfPresent(extra) : [])];
}

function readIfPresent(file: string): string[] {
  try {
    return [readFileSync(file, 'utf8')];
  } catch {
    return [];
  }
}
