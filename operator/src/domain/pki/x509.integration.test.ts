import { execFile } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import tls from 'node:tls';
import { promisify } from 'node:util';
import {
  type Ca,
  checkCa,
  createCa,
  type IssuedCertificate,
  issueCertificate,
} from '@quorum-operator/common/formats/x509.ts';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  certificatesOf,
  inspect,
  isValidPair,
  matchesSubject,
  needsRenewal,
  renewalTime,
  secondsUntil,
} from './inspect.ts';

const now = new Date();
const uri = 'quorum-operator://demo/alpha/node/alpha-validator';
const subject = {
  commonName: 'alpha-validator',
  dnsNames: ['alpha-validator.demo-alpha.svc', 'alpha-validator.demo-alpha.svc.cluster.local'],
  ipAddresses: ['127.0.0.1', 'fd00:0:0::1'],
  uris: [uri],
  usages: ['server', 'client'] as const,
};
let alpha: Ca;
let bravo: Ca;
let leaf: IssuedCertificate;

beforeAll(async () => {
  alpha = await createCa({ commonName: 'demo alpha CA', now, days: 3650 });
  bravo = await createCa({ commonName: 'demo bravo CA', now, days: 3650 });
  leaf = await issueCertificate({ ...subject, ca: alpha, now, days: 90 });
});

interface Handshake {
  client?: string;
  server?: string;
  uri?: string | undefined;
}

/** Runs one mutual TLS handshake over loopback. Returns each side's error as text. */
async function handshake(
  client: Partial<IssuedCertificate>,
  clientTrusts: string,
  serverTrusts: string,
): Promise<Handshake> {
  const result: Handshake = {};
  const server = tls.createServer({
    key: leaf.keyPem,
    cert: leaf.certificatePem,
    ca: serverTrusts,
    requestCert: true,
    minVersion: 'TLSv1.3',
  });
  server.on('secureConnection', (socket) => {
    const peer = socket.getPeerCertificate();
    result.uri = peer.subjectaltname;
    socket.end('welcome');
  });
  server.on('tlsClientError', (error) => {
    result.server = error.message;
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = tls.connect({
    host: '127.0.0.1',
    port: (server.address() as AddressInfo).port,
    servername: 'alpha-validator.demo-alpha.svc',
    key: client.keyPem,
    cert: client.certificatePem,
    ca: clientTrusts,
  });
  let greeting = '';
  socket.on('data', (chunk) => {
    greeting += chunk;
  });
  socket.on('error', (error) => {
    result.client = error.message;
  });
  // In TLS 1.3 the client finishes its handshake before the server can refuse it, so only received data proves success.
  await new Promise((resolve) => socket.on('close', resolve));
  if (result.client === undefined && greeting !== 'welcome') result.client = 'closed by the server';
  server.close();
  await once(server, 'close');
  return result;
}

describe('certificates in a real TLS 1.3 handshake', () => {
  it('authenticate each other under one CA and expose the URI SAN', async () => {
    const client = await issueCertificate({
      commonName: 'c',
      uris: [uri],
      usages: ['client'],
      ca: alpha,
      now,
      days: 1,
    });
    expect(await handshake(client, alpha.certificatePem, alpha.certificatePem)).toEqual({ uri: `URI:${uri}` });
  });

  it('the server refuses a certificate from another CA', async () => {
    const client = await issueCertificate({ commonName: 'c', usages: ['client'], ca: bravo, now, days: 1 });
    const result = await handshake(client, alpha.certificatePem, alpha.certificatePem);
    expect(result.uri).toBeUndefined();
    expect(result.client).toBeDefined();
  });

  it('a client that trusts another CA refuses the server', async () => {
    const client = await issueCertificate({ commonName: 'c', usages: ['client'], ca: alpha, now, days: 1 });
    expect((await handshake(client, bravo.certificatePem, alpha.certificatePem)).client).toMatch(
      /unable to verify|unable to get|self-signed/i,
    );
  });

  it('the server refuses a client without a certificate', async () => {
    const result = await handshake({}, alpha.certificatePem, alpha.certificatePem);
    expect(result.uri).toBeUndefined();
  });

  it('the server refuses a certificate without the usage "client"', async () => {
    const client = await issueCertificate({ commonName: 'c', usages: ['server'], ca: alpha, now, days: 1 });
    const result = await handshake(client, alpha.certificatePem, alpha.certificatePem);
    expect(result.uri).toBeUndefined();
  });

  it('a bundle of several CAs makes their certificates trusted', async () => {
    const client = await issueCertificate({
      commonName: 'c',
      uris: [uri],
      usages: ['client'],
      ca: bravo,
      now,
      days: 1,
    });
    const bundle = alpha.certificatePem + bravo.certificatePem;
    expect(certificatesOf(bundle)).toEqual([alpha.certificatePem, bravo.certificatePem]);
    expect((await handshake(client, bundle, bundle)).uri).toBe(`URI:${uri}`);
  });
});

describe('an issued certificate', () => {
  it('contains exactly the requested names and usages', () => {
    const facts = inspect(leaf.certificatePem);
    expect(facts).toMatchObject({
      commonName: 'alpha-validator',
      issuer: 'CN=demo alpha CA',
      authority: false,
      dnsNames: subject.dnsNames,
      ipAddresses: ['127.0.0.1', 'fd00::1'],
      uris: [uri],
      usages: ['server', 'client'],
    });
    expect(matchesSubject(facts, { ...subject, dnsNames: [...subject.dnsNames].reverse() })).toBe(true);
    expect(matchesSubject(facts, { ...subject, dnsNames: subject.dnsNames.slice(1) })).toBe(false);
    expect(matchesSubject(facts, { ...subject, uris: [] })).toBe(false);
    expect(matchesSubject(facts, { ...subject, usages: ['server'] })).toBe(false);
  });

  it('has an RSA key on request, under the same CA', async () => {
    const rsa = await issueCertificate({ ...subject, keyKind: 'rsa', ca: alpha, now, days: 90 });
    expect(isValidPair(rsa.certificatePem, rsa.keyPem, alpha.certificatePem)).toBe(true);
    expect(createPrivateKey(rsa.keyPem)).toMatchObject({
      asymmetricKeyType: 'rsa',
      asymmetricKeyDetails: { modulusLength: 3072 },
    });
    expect(await handshake(rsa, alpha.certificatePem, alpha.certificatePem)).toEqual({
      uri: expect.stringContaining(uri),
    });
  });

  it('matches only its own key and CA', async () => {
    const other = await issueCertificate({ ...subject, ca: alpha, now, days: 90 });
    expect(isValidPair(leaf.certificatePem, leaf.keyPem, alpha.certificatePem)).toBe(true);
    expect(isValidPair(leaf.certificatePem, other.keyPem, alpha.certificatePem)).toBe(false);
    expect(isValidPair(leaf.certificatePem, leaf.keyPem, bravo.certificatePem)).toBe(false);
    const namesake = await createCa({ commonName: 'demo alpha CA', now, days: 3650 });
    expect(isValidPair(leaf.certificatePem, leaf.keyPem, namesake.certificatePem)).toBe(false);
    expect(isValidPair('', '', '')).toBe(false);
  });

  it('never outlives its CA', async () => {
    const short = await createCa({ commonName: 'short', now, days: 10 });
    const issued = await issueCertificate({ ...subject, ca: short, now, days: 90 });
    expect(inspect(issued.certificatePem).notAfter).toEqual(inspect(short.certificatePem).notAfter);
    await expect(
      issueCertificate({ ...subject, ca: short, now: new Date(now.getTime() + 11 * 86_400_000), days: 90 }),
    ).rejects.toThrow('expired');
  });

  it('schedules renewal between half and two thirds of the lifetime', () => {
    const facts = { notBefore: new Date(0), notAfter: new Date(90 * 86_400_000) };
    expect(needsRenewal(facts, new Date(45 * 86_400_000))).toBe(false);
    expect(needsRenewal(facts, new Date(59 * 86_400_000))).toBe(true);
    expect(renewalTime(facts).getTime()).toBeLessThan(60 * 86_400_000);
  });

  it('rechecks a certificate after at least one second and at most one day', () => {
    expect(secondsUntil(new Date(0), new Date(5000))).toBe(1);
    expect(secondsUntil(new Date(7500), new Date(5000))).toBe(3);
    expect(secondsUntil(new Date(1e12), new Date(0))).toBe(86_400);
  });

  it('refuses a common name of more than 64 characters', async () => {
    await expect(issueCertificate({ ...subject, commonName: 'x'.repeat(65), ca: alpha, now, days: 1 })).rejects.toThrow(
      '1 to 64',
    );
  });
});

describe('compatibility with OpenSSL', () => {
  let folder: string;
  const openssl = async (...args: string[]) => (await promisify(execFile)('openssl', args, { cwd: folder })).stdout;

  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'quorum-operator-x509-'));
    await writeFile(path.join(folder, 'ca.crt'), alpha.certificatePem);
    await writeFile(path.join(folder, 'leaf.crt'), leaf.certificatePem);
    return () => rm(folder, { recursive: true });
  });

  it('a leaf passes strict verification as server and as client', async () => {
    for (const purpose of ['sslserver', 'sslclient']) {
      const verified = await openssl('verify', '-x509_strict', '-purpose', purpose, '-CAfile', 'ca.crt', 'leaf.crt');
      expect(verified.trim()).toBe('leaf.crt: OK');
    }
  });

  it('leaf and CA certificates carry the expected extensions', async () => {
    const text = await openssl('x509', '-in', 'leaf.crt', '-noout', '-text');
    expect(text).toMatch(/Version: 3/);
    expect(text).toMatch(/Basic Constraints: critical\n\s+CA:FALSE/);
    expect(text).toMatch(/X509v3 Key Usage: critical\n\s+Digital Signature\n/);
    expect(text).toMatch(/Extended Key Usage: ?\n\s+TLS Web Server Authentication, TLS Web Client Authentication/);
    expect(text).toMatch(
      /DNS:alpha-validator.demo-alpha.svc, .*IP Address:127.0.0.1, IP Address:FD00:0:0:0:0:0:0:1, URI:quorum/,
    );
    const ca = await openssl('x509', '-in', 'ca.crt', '-noout', '-text');
    expect(ca).toMatch(/Basic Constraints: critical\n\s+CA:TRUE, pathlen:0/);
    expect(ca).toMatch(/X509v3 Key Usage: critical\n\s+Certificate Sign, CRL Sign\n/);
  });

  it('a leaf from another CA fails verification when that CA is offered as an intermediate', async () => {
    const deeper = await createCa({ commonName: 'deeper', now, days: 10 });
    const issued = await issueCertificate({ ...subject, ca: deeper, now, days: 1 });
    await writeFile(path.join(folder, 'deeper.crt'), deeper.certificatePem);
    await writeFile(path.join(folder, 'issued.crt'), issued.certificatePem);
    const chain = openssl('verify', '-CAfile', 'ca.crt', '-untrusted', 'deeper.crt', 'issued.crt');
    await expect(chain).rejects.toThrow(/self.signed certificate in certificate chain/);
  });

  it('a CA created by OpenSSL with a custom key identifier can issue certificates', async () => {
    const keyArguments = [
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-384',
      '-noenc',
      '-keyout',
      'o.key',
      '-out',
      'o.crt',
    ];
    const extensions = ['subjectKeyIdentifier=0102030405', 'authorityKeyIdentifier=none'].flatMap((text) => [
      '-addext',
      text,
    ]);
    await openssl(
      'req',
      '-x509',
      ...keyArguments,
      '-days',
      '3',
      '-subj',
      '/O=Ünïon/OU=Keys/CN=root, of it',
      ...extensions,
    );
    const [certificatePem, keyPem] = [await openssl('x509', '-in', 'o.crt'), await openssl('pkey', '-in', 'o.key')];
    const issued = await issueCertificate({ ...subject, ca: { certificatePem, keyPem }, now, days: 90 });
    await writeFile(path.join(folder, 'of-it.crt'), issued.certificatePem);
    expect(await openssl('verify', '-CAfile', 'o.crt', 'of-it.crt')).toBe('of-it.crt: OK\n');
    expect(inspect(certificatePem).commonName).toBe('root, of it');
    expect(isValidPair(issued.certificatePem, issued.keyPem, certificatePem)).toBe(true);
  });

  it('an expiry date after 2049 is encoded correctly', async () => {
    const late = await createCa({ commonName: 'late', now: new Date('2045-06-07T08:09:10.5Z'), days: 3650 });
    await writeFile(path.join(folder, 'late.crt'), late.certificatePem);
    const dates = await openssl('x509', '-in', 'late.crt', '-noout', '-dates');
    expect(dates).toMatch(/notBefore=Jun {2}7 08:04:10 2045 GMT\nnotAfter=Jun {2}5 08:09:10 2055 GMT/);
    expect(inspect(late.certificatePem).notAfter).toEqual(new Date('2055-06-05T08:09:10Z'));
  });
});

describe('names with special characters', () => {
  it('reads names with special characters back unchanged', async () => {
    const uris = ['quorum-operator://demo/a,DNS:evil/node/x', 'urn:a"b'];
    const issued = await issueCertificate({
      commonName: 'Zoë, "the" node + more\\',
      dnsNames: ['a.example', '*.b.example'],
      ipAddresses: ['::', '::ffff:10.0.0.1', '2001:db8::1:0:0:1'],
      uris,
      usages: ['client'],
      ca: alpha,
      now,
      days: 1,
    });
    const facts = inspect(issued.certificatePem);
    expect(facts.commonName).toBe('Zoë, "the" node + more\\');
    expect(facts.dnsNames).toEqual(['*.b.example', 'a.example']);
    expect(facts.uris).toEqual(uris.toSorted());
    expect(
      matchesSubject(facts, {
        commonName: facts.commonName,
        dnsNames: ['A.example', '*.b.example'],
        ipAddresses: ['::', '::ffff:10.0.0.1', '2001:db8::1:0:0:1'],
        uris,
        usages: ['client'],
      }),
    ).toBe(true);
  });

  it.each([
    ['a non-ASCII name', { dnsNames: ['zoë.example'] }, /not ASCII/],
    ['an invalid IP address', { ipAddresses: ['10.0.0'] }, /"10\.0\.0".*IP/],
  ])('%s is refused', async (_, names, message) => {
    await expect(issueCertificate({ ...subject, ...names, ca: alpha, now, days: 1 })).rejects.toThrow(message);
  });
});

describe('CA validation', () => {
  it.each<[string, () => Ca, RegExp]>([
    ['a leaf certificate', () => leaf, /CA basic/],
    ["a CA with another CA's key", () => ({ ...alpha, keyPem: bravo.keyPem }), /\bmatch/],
    ['a CA with an invalid key', () => ({ ...alpha, keyPem: 'secret stuff' }), /PKCS#8/],
    ['a CA without a certificate', () => ({ ...alpha, certificatePem: '' }), /PEM certificate/],
  ])('refuses %s without quoting the key', (_, ca, message) => {
    expect(() => checkCa(ca())).toThrow(message);
    expect(() => checkCa(ca())).not.toThrow(/secret stuff|BEGIN/);
  });
});
