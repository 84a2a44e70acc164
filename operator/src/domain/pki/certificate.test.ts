import { labels, OPERATOR_URI } from '@quorum-operator/common/base/names.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { ConfigMap, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { type Key, type KubeObject, keyOf, keyString, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { Registry } from 'prom-client';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  CaMissingError,
  CaUnusableError,
  type CertificateRequest,
  ensureCertificate,
  keepCertificate,
} from './certificate.ts';
import { inspect, isValidPair } from './inspect.ts';
import { certificateMetrics } from './metrics.ts';
import { ensureOperatorCa, type OperatorCaDeps } from './operator-ca.ts';
import { secretData, secretText, tlsPair } from './secrets.ts';

const start = new Date('2026-03-01T00:00:00Z');
const day = 86_400_000;

class Secrets implements OperatorCaDeps {
  readonly objects = new Map<string, Secret>();
  readonly configMaps = new Map<string, ConfigMap>();
  readonly #kinds: Record<string, Map<string, KubeObject>> = { Secret: this.objects, ConfigMap: this.configMaps };
  readonly config = { namespace: 'operator', trustSpreadSeconds: 600 };
  writes = 0;
  time = start;

  readonly client = {
    get: async <T extends KubeObject>(type: ResourceType, key: Key) => {
      return this.#kinds[type.kind]?.get(keyString(key)) as T | undefined;
    },
    patch: async <T extends KubeObject>(_: ResourceType, key: Key, change: UntypedObject) => {
      this.writes += 1;
      const live = this.objects.get(keyString(key))!;
      expect(change.metadata.resourceVersion).toBe(live.metadata.resourceVersion);
      for (const [name, value] of Object.entries<string | null>(change.data ?? {})) {
        if (value === null) delete live.data![name];
        else live.data![name] = value;
      }
      const annotations = { ...live.metadata.annotations, ...change.metadata.annotations };
      live.metadata.annotations = Object.fromEntries(Object.entries(annotations).filter(([, value]) => value !== null));
      return live as KubeObject as T;
    },
  };

  readonly applier = {
    apply: async <T extends KubeObject>(_: ResourceType, object: KubeObject) => {
      this.writes += 1;
      this.objects.set(keyString(keyOf(object)), object as Secret);
      return { object: object as T, changed: true };
    },
    createOnly: async <T extends KubeObject>(_: ResourceType, object: KubeObject) => {
      const existing = this.objects.get(keyString(keyOf(object)));
      if (existing) return { object: existing as KubeObject as T, created: false };
      this.writes += 1;
      this.objects.set(keyString(keyOf(object)), object as Secret);
      return { object: object as T, created: true };
    },
  };

  now(): Date {
    return this.time;
  }

  async createCa(commonName: string): Promise<void> {
    const { certificatePem, keyPem } = await createCa({ commonName, now: start, days: 3650 });
    this.objects.set('ns/organization-ca', {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'ns', name: 'organization-ca' },
      data: secretData({ 'tls.crt': certificatePem, 'tls.key': keyPem }),
    });
  }
}

const request: CertificateRequest = {
  namespace: 'ns',
  secretName: 'node-tls',
  labels: { a: 'b' },
  commonName: 'node',
  dnsNames: ['node.ns.svc', 'node.ns.svc.cluster.local'],
  uris: ['quorum-operator://demo/alpha/node/node'],
  usages: ['server', 'client'],
};

let secrets: Secrets;

beforeEach(async () => {
  secrets = new Secrets();
  await secrets.createCa('demo/alpha');
});

describe('ensureCertificate', () => {
  it('issues a missing certificate once', async () => {
    const first = await ensureCertificate(secrets, request);
    expect(first).toMatchObject({ secretName: 'node-tls', notAfter: '2026-05-30T00:00:00Z', renewed: true });
    const secret = secrets.objects.get('ns/node-tls')!;
    expect(secret.type).toBe('kubernetes.io/tls');
    expect(Object.keys(secret.data!)).toEqual(['tls.crt', 'tls.key', 'ca.crt']);
    const ca = tlsPair(secrets.objects.get('ns/organization-ca'))!.certificatePem;
    expect(isValidPair(secretText(secret, 'tls.crt')!, secretText(secret, 'tls.key')!, ca)).toBe(true);
    expect(secretText(secret, 'ca.crt')).toBe(ca);

    const second = await ensureCertificate(secrets, request);
    expect(second).toEqual({ ...first, renewed: false });
    expect(secrets.writes).toBe(1);
  });

  it('reissues once when a different key type is requested', async () => {
    await ensureCertificate(secrets, request);
    const rsa = { ...request, keyKind: 'rsa' } as const;
    expect((await ensureCertificate(secrets, rsa)).renewed).toBe(true);
    const { certificatePem } = tlsPair(secrets.objects.get('ns/node-tls'))!;
    expect(inspect(certificatePem).keyKind).toBe('rsa');
    expect((await ensureCertificate(secrets, rsa)).renewed).toBe(false);
  });

  it('renews at the reported time, before two thirds of the lifetime', async () => {
    const { renewAt } = await ensureCertificate(secrets, request);
    secrets.time = new Date(renewAt.getTime() - 1000);
    expect((await ensureCertificate(secrets, request)).renewed).toBe(false);
    secrets.time = renewAt;
    expect(renewAt.getTime()).toBeLessThan(start.getTime() + 60 * day);
    expect(await ensureCertificate(secrets, request)).toMatchObject({ renewed: true });
    expect(secrets.writes).toBe(2);
  });

  it.each<[string, Partial<CertificateRequest>]>([
    ['a DNS name', { dnsNames: ['other.ns.svc'] }],
    ['a URI', { uris: [] }],
    ['an address', { ipAddresses: ['10.0.0.1'] }],
    ['a usage', { usages: ['client'] }],
  ])('issues again when %s changed', async (_, change) => {
    const first = await ensureCertificate(secrets, request);
    const second = await ensureCertificate(secrets, { ...request, ...change });
    expect(second.renewed).toBe(true);
    expect(second.fingerprint).not.toBe(first.fingerprint);
  });

  it('issues again when the CA changed or the Secret was damaged', async () => {
    await ensureCertificate(secrets, request);
    await secrets.createCa('demo/alpha');
    expect((await ensureCertificate(secrets, request)).renewed).toBe(true);
    secrets.objects.get('ns/node-tls')!.data!['tls.key'] = Buffer.from('nonsense').toString('base64');
    expect((await ensureCertificate(secrets, request)).renewed).toBe(true);
    delete secrets.objects.get('ns/node-tls')!.data!['tls.crt'];
    expect((await ensureCertificate(secrets, request)).renewed).toBe(true);
    expect((await ensureCertificate(secrets, request)).renewed).toBe(false);
  });

  it('updates the trust bundle without issuing a new certificate', async () => {
    const first = await ensureCertificate(secrets, request);
    const next = await createCa({ commonName: 'demo/alpha', unit: 'next', now: start, days: 3650 });
    const caSecret = secrets.objects.get('ns/organization-ca')!;
    Object.assign(caSecret.data!, secretData({ 'next.crt': next.certificatePem, 'next.key': next.keyPem }));
    const second = await ensureCertificate(secrets, request);
    expect(second).toMatchObject({ renewed: false, fingerprint: first.fingerprint });
    expect(second.trusts).not.toBe(first.trusts);
    const held = secretText(secrets.objects.get('ns/node-tls'), 'ca.crt')!;
    expect(held).toBe(secretText(caSecret, 'tls.crt')! + next.certificatePem);
    await ensureCertificate(secrets, request);
    expect(secrets.writes).toBe(2);
  });

  it("issues again once for each new value of the owner's renewal annotation", async () => {
    const owner = (annotation?: string): KubeObject => ({
      apiVersion: 'quorum-operator.io/v1alpha1',
      kind: 'QuorumNode',
      metadata: {
        name: 'node',
        uid: 'u',
        annotations: annotation ? { 'quorum-operator.io/renew-certificates': annotation } : {},
      },
    });
    const renewed = async (annotation?: string) =>
      (await ensureCertificate(secrets, { ...request, owner: owner(annotation) })).renewed;
    await renewed();
    expect([await renewed(), await renewed('a'), await renewed('a'), await renewed('b'), await renewed()]).toEqual([
      false,
      true,
      false,
      true,
      false,
    ]);
  });

  it("uses the owner's lifetime unless the request sets one, and reissues when it is shortened", async () => {
    const owner = (life?: string): KubeObject => ({
      apiVersion: 'quorum-operator.io/v1alpha1',
      kind: 'QuorumNode',
      metadata: { name: 'node', uid: 'u', annotations: life ? { 'quorum-operator.io/certificate-life': life } : {} },
    });
    await ensureCertificate(secrets, { ...request, owner: owner() });
    const short = await ensureCertificate(secrets, { ...request, owner: owner('24h') });
    expect(short).toMatchObject({ renewed: true, notAfter: '2026-03-02T00:00:00Z' });
    expect((await ensureCertificate(secrets, { ...request, owner: owner('24h') })).renewed).toBe(false);
    // A longer lifetime applies from the next renewal. An invalid value is ignored.
    expect((await ensureCertificate(secrets, { ...request, owner: owner('30d') })).renewed).toBe(false);
    const fixed = { ...request, secretName: 'other', days: 365, owner: owner('24h') };
    expect((await ensureCertificate(secrets, fixed)).notAfter).toBe('2027-03-01T00:00:00Z');
    const invalid = { ...request, secretName: 'third', owner: owner('soon') };
    expect((await ensureCertificate(secrets, invalid)).notAfter).toBe('2026-05-30T00:00:00Z');
  });

  it('names the Secret that a damaged or expired CA cannot renew, and keeps a valid certificate', async () => {
    const { renewAt } = await ensureCertificate(secrets, request);
    secrets.time = renewAt;
    const caSecret = secrets.objects.get('ns/organization-ca')!;
    const { data } = structuredClone(caSecret);
    Object.assign(caSecret.data!, secretData({ 'tls.key': 'hunter2' }));
    const attempt = ensureCertificate(secrets, request);
    await expect(attempt).rejects.toThrow(CaUnusableError);
    await expect(attempt).rejects.toThrow('Secret ns/node-tls');
    await expect(attempt).rejects.not.toThrow('hunter2');
    caSecret.data = data;
    secrets.time = new Date('2037-01-01T00:00:00Z');
    await expect(ensureCertificate(secrets, request)).rejects.toThrow(/expired.*2036/);
    secrets.time = start;
    expect((await ensureCertificate(secrets, request)).renewed).toBe(false);
  });

  it('exports the expiry time as a metric, except for backup certificates', async () => {
    await ensureCertificate(secrets, request);
    const registry = new Registry();
    certificateMetrics(registry, {
      secrets: () => [...secrets.objects.values()],
      others: () => [{ namespace: 'operator', name: 'quorum-operator-ca', notAfter: '2036-01-01T00:00:00Z' }],
    });
    const text = await registry.metrics();
    const seconds = Date.parse('2026-05-30T00:00:00Z') / 1000;
    expect(text).toContain(`quorum_certificate_not_after_seconds{namespace="ns",name="node-tls"} ${seconds}`);
    expect(text).toContain(
      'quorum_certificate_not_after_seconds{namespace="operator",name="quorum-operator-ca"} 2082758400',
    );
    // A backup's certificate may expire between backups, and a one-off backup never needs it again.
    const { metadata, ...rest } = secrets.objects.get('ns/node-tls')!;
    const ofBackup = { ...metadata, labels: { [labels.component]: 'backup' } };
    secrets.objects.set('ns/node-tls', { ...rest, metadata: ofBackup });
    expect(await registry.metrics()).not.toContain('node-tls');
    secrets.objects.delete('ns/node-tls');
    expect(await registry.metrics()).not.toContain('node-tls');
  });

  it('throws a waiting error while the CA is missing', async () => {
    secrets.objects.clear();
    await expect(ensureCertificate(secrets, request)).rejects.toThrow(CaMissingError);
    await expect(ensureCertificate(secrets, request)).rejects.toThrow('ns/organization-ca');
  });

  it('reads from the cache first and falls back to the API server', async () => {
    await ensureCertificate(secrets, request);
    let reads = 0;
    const cache = {
      of: <T extends KubeObject>() => ({ get: (key: Key) => secrets.objects.get(keyString(key)) as T | undefined }),
    };
    const counted = {
      now: () => secrets.time,
      applier: secrets.applier,
      client: {
        get: async <T extends KubeObject>(_: ResourceType, key: Key) => {
          reads += 1;
          return secrets.objects.get(keyString(key)) as T | undefined;
        },
        patch: secrets.client.patch,
      },
    };
    await ensureCertificate({ ...counted, informers: cache }, request);
    expect(reads).toBe(0);
    const empty = { of: () => ({ get: () => undefined }) };
    expect((await ensureCertificate({ ...counted, informers: empty }, request)).renewed).toBe(false);
    // The ConfigMap that may name an issuer, the CA's Secret and the certificate's Secret.
    expect(reads).toBe(3);
  });

  it('keepCertificate renews an existing certificate of the owner and never creates one', async () => {
    const informers = {
      of: <T extends KubeObject>() => ({ get: (key: Key) => secrets.objects.get(keyString(key)) as T | undefined }),
    };
    const deps = { now: () => secrets.time, applier: secrets.applier, client: secrets.client, informers };
    const owner = { apiVersion: 'v1', kind: 'TesseraNode', metadata: { name: 'box', uid: 'u' }, spec: {} };
    const { commonName: _, ...unnamed } = { ...request, owner };
    expect(await keepCertificate(deps, unnamed)).toBeUndefined();
    await ensureCertificate(deps, { ...request, owner });
    expect(await keepCertificate(deps, unnamed)).toMatchObject({ renewed: false });
    await secrets.createCa('next');
    expect(await keepCertificate(deps, unnamed)).toMatchObject({ renewed: true });
    const kept = secrets.objects.get('ns/node-tls')!;
    expect(inspect(secretText(kept, 'tls.crt')!)).toMatchObject({ commonName: 'node', issuer: 'CN=next' });
    kept.data!['tls.crt'] = 'damaged';
    expect(await keepCertificate(deps, unnamed)).toMatchObject({ renewed: true });

    await secrets.createCa('third');
    const provided = { ...owner, spec: { certificate: { secretRef: { name: 'node-tls' } } } };
    expect(await keepCertificate(deps, { ...unnamed, owner: provided })).toBeUndefined();
    const other = { ...owner, metadata: { name: 'box', uid: 'other' } };
    expect(await keepCertificate(deps, { ...unnamed, owner: other })).toBeUndefined();
  });

  it('creates a certificate without reads when the cache has synced, and keeps one that already exists', async () => {
    let reads = 0;
    const lagging = {
      isFollowing: () => true,
      of: <T extends KubeObject>({ kind }: ResourceType) => ({
        get: (key: Key) =>
          (kind === 'ConfigMap'
            ? { metadata: {}, data: {} }
            : key.name === 'node-tls'
              ? undefined
              : secrets.objects.get(keyString(key))) as T | undefined,
      }),
    };
    const get = async () => {
      reads += 1;
      return undefined;
    };
    const deps = {
      now: () => start,
      applier: secrets.applier,
      informers: lagging,
      client: { get, patch: secrets.client.patch },
    };
    const created = await ensureCertificate(deps, request);
    expect(created.renewed).toBe(true);
    expect(await ensureCertificate(deps, request)).toEqual({ ...created, renewed: false });
    expect([reads, secrets.writes]).toEqual([0, 1]);
  });
});

describe("the operator's CA", () => {
  it("creates the CA once, with a client certificate, in the operator's namespace", async () => {
    const first = await ensureOperatorCa(secrets);
    expect(secrets.writes).toBe(2);
    const client = tlsPair(secrets.objects.get('operator/quorum-operator-client-tls'))!;
    expect(inspect(client.certificatePem)).toMatchObject({ uris: [OPERATOR_URI], usages: ['client'], dnsNames: [] });
    expect(isValidPair(client.certificatePem, client.keyPem, first.caPem)).toBe(true);
    const again = await ensureOperatorCa(secrets);
    expect(again).toEqual({ ...first, client: { ...first.client, renewed: false } });
    expect(secrets.writes).toBe(2);
    expect(first.renewAt).toEqual(first.client.renewAt);
  });

  it('reports a damaged CA and does not replace it', async () => {
    await ensureOperatorCa(secrets);
    delete secrets.objects.get('operator/quorum-operator-ca')!.data!['tls.key'];
    await expect(ensureOperatorCa(secrets)).rejects.toThrow('operator/quorum-operator-ca');
  });
});
