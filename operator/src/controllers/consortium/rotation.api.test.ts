import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { FIELD_MANAGER, labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { applyDefaultAccount } from '../../../test/workload/namespace-setup.ts';
import { prepareCluster, testConsortium } from '../../../test/workload/operator-testing.ts';
import { readConfig } from '../../base/config.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { GatewayClient } from '../../domain/gateway-client/client.ts';
import { Informers } from '../../domain/informers.ts';
import { CERTIFICATE_ANNOTATION, TRUSTS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { ensureCertificate } from '../../domain/pki/certificate.ts';
import { certificatesOf, inspect, issuedBy } from '../../domain/pki/inspect.ts';
import { ensureOperatorCa } from '../../domain/pki/operator-ca.ts';
import { trustedIn } from '../../domain/pki/request.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { Preconditions } from '../../domain/preconditions.ts';
import { statusWriter } from '../../domain/status-writer.ts';
import { Applier } from '../../runtime/apply.ts';
import { EventRecorder } from '../../runtime/events.ts';
import { reconcileConsortium } from './controller.ts';

const unique = Date.now().toString(36);
const name = `rot${unique}`;
const namespace = `${name}-alpha`;
const operatorNamespace = `rot-operator-${unique}`;
const minute = 60_000;

let client: KubeClient;
let deps: ControllerDeps;
const stop = new AbortController();
let time = new Date('2026-03-01T12:00:00Z');
const advanceClock = (ms: number) => {
  time = new Date(time.getTime() + ms);
};

/** Starts no controllers, so that the tests drive each reconcile and can simulate an operator restart. */
async function startProcess(): Promise<ControllerDeps> {
  const log = pino({ level: 'silent' });
  const informers = new Informers(client, { log });
  const own: ControllerDeps = {
    client,
    log,
    config: readConfig({ OPERATOR_NAMESPACE: operatorNamespace, SIDECAR_IMAGE: 'sidecar' }),
    now: () => time,
    applier: new Applier(client, { fieldManager: FIELD_MANAGER }),
    status: statusWriter(client, informers),
    preconditions: new Preconditions(client, informers),
    events: new EventRecorder(client, { controller: 'quorum-operator.io/operator', instance: 'test' }),
    informers,
    gateways: new GatewayClient({ credentials: () => undefined }),
  };
  own.informers.start(stop.signal);
  await own.informers.synced;
  return own;
}

const get = <T extends KubeObject>(type: ResourceType<T>, key: { namespace?: string; name: string }) =>
  client.get(type, key);
const caSecret = async () => (await get(SECRETS, { namespace, name: 'organization-ca' }))!;
const bundleOf = async (targetNamespace: string, configMap: string) =>
  certificatesOf((await get(CONFIGMAPS, { namespace: targetNamespace, name: configMap }))!.data!['ca.crt']!);

/** Ensures a leaf certificate, as a node's controller would. */
const leaf = () =>
  ensureCertificate(deps, {
    namespace,
    secretName: 'box-tls',
    labels: { [labels.managedBy]: MANAGED_BY, [labels.instance]: 'box', [labels.component]: 'tessera' },
    commonName: 'box',
    dnsNames: ['box'],
    usages: ['server', 'client'],
  });

async function reconcileOnce(): Promise<string> {
  await cachesSynced();
  await reconcileConsortium(deps, (await get(CONSORTIUMS, { name })) as Consortium);
  await cachesSynced();
  const { status } = (await get(CONSORTIUMS, { name })) as Consortium;
  const condition = status?.conditions?.find(({ type }) => type === 'CertificatesValid');
  return `${condition?.reason}: ${condition?.message}`;
}

async function cachesSynced(): Promise<void> {
  const types: ResourceType[] = [SECRETS, CONFIGMAPS, PODS];
  for (const type of types) {
    await until(async () => {
      const { items } = await client.list(type, {
        namespace,
        labelSelector: `${labels.managedBy}=${MANAGED_BY}`,
      });
      const held = deps.informers.of(type);
      return items.every(
        ({ metadata }) =>
          held.get({ namespace, name: metadata.name })?.metadata.resourceVersion === metadata.resourceVersion,
      );
    }, `${type.plural} are in the cache`);
  }
}

/** Recreates the Tessera pod with the current certificate annotations, as its StatefulSet would. */
async function pod(): Promise<void> {
  const members = (await bundleOf(namespace, 'members-ca')).join('');
  const annotations = {
    [CERTIFICATE_ANNOTATION]: (await leaf()).fingerprint,
    [TRUSTS_ANNOTATION]: trustedIn(members),
  };
  await client.delete(PODS, { namespace, name: 'box-0' }, { gracePeriodSeconds: 0 });
  const held = { [labels.managedBy]: MANAGED_BY, [labels.instance]: 'box', [labels.component]: 'tessera' };
  const securityContext = {
    allowPrivilegeEscalation: false,
    runAsNonRoot: true,
    runAsUser: 10002,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const resources = { requests: { cpu: '1m', memory: '1Mi' }, limits: { cpu: '1m', memory: '1Mi' } };
  await client.create(PODS, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'box-0', namespace, labels: held, annotations },
    spec: {
      automountServiceAccountToken: false,
      containers: [{ name: 'tessera', image: 'x', securityContext, resources }],
    },
  });
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  deps = await startProcess();
  await client.create(CONSORTIUMS, testConsortium(name));
  await until(() => deps.informers.consortiums.get({ name }) !== undefined, 'the Consortium is in the cache');
  await reconcileConsortium(deps, (await get(CONSORTIUMS, { name })) as Consortium);
  await applyDefaultAccount(client, namespace);
  await leaf();
  await pod();
});

afterAll(async () => {
  stop.abort();
  await deps.events.flush();
  await client.close();
});

describe("an organization's CA", () => {
  let old: string;
  let next: string;

  it('does not rotate a recent CA unless that is requested', async () => {
    expect(await reconcileOnce()).toMatch(/^CertificatesValid: /);
    old = secretText(await caSecret(), 'tls.crt')!;
    expect(Object.keys((await caSecret()).data!).sort()).toEqual(['tls.crt', 'tls.key']);
  });

  it('gets a successor on request, which is added to every bundle before it issues', async () => {
    const annotations = { 'quorum-operator.io/rotate': 'one' };
    await client.patch(SECRETS, { namespace, name: 'organization-ca' }, { metadata: { annotations } });
    await reconcileOnce();
    await reconcileOnce();
    const message = await reconcileOnce();
    next = secretText(await caSecret(), 'next.crt')!;
    expect(secretText(await caSecret(), 'tls.crt')).toBe(old);
    for (const [targetNamespace, configMap] of [
      [namespace, 'organization-ca'],
      [namespace, 'members-ca'],
      [`${name}-bravo`, 'members-ca'],
    ] as const)
      expect(await bundleOf(targetNamespace, configMap)).toEqual(expect.arrayContaining([old, next]));
    expect(message).toMatch(/AuthorityRotating: Organization alpha.*trusted by/);
    expect(message).toContain(`Secret ${namespace}/box-tls`);
    expect(message).toContain(`Pod ${namespace}/box-0`);
  });

  it('keeps issuing until every certificate Secret and Tessera pod trusts the successor', async () => {
    const before = await leaf();
    const secret = (await get(SECRETS, { namespace, name: 'box-tls' }))!;
    // Only the trusted bundle changes. The certificate stays, so it causes no restart.
    expect(certificatesOf(secretText(secret, 'ca.crt')!)).toEqual([old, next]);
    expect(before.renewed).toBe(false);
    expect(issuedBy(secretText(secret, 'tls.crt')!, old)).toBe(true);
    advanceClock(60 * minute);
    expect(await reconcileOnce()).toMatch(/trusted by Pod [^,]*box-0$/);
    await pod();
    await reconcileOnce();
    expect((await caSecret()).metadata.annotations).toMatchObject({
      'quorum-operator.io/trusted-since': expect.any(String),
    });
    expect(await reconcileOnce()).toContain('issuing at');
  });

  it('switches to the successor after the waiting period, even across an operator restart', async () => {
    deps = await startProcess();
    await deps.informers.addNamespace(namespace);
    await deps.informers.addNamespace(`${name}-bravo`);
    advanceClock(9 * minute);
    await reconcileOnce();
    expect(secretText(await caSecret(), 'tls.crt')).toBe(old);
    advanceClock(minute);
    await reconcileOnce();
    const secret = await caSecret();
    expect(secretText(secret, 'tls.crt')).toBe(next);
    expect(Object.keys(secret.data!).sort()).toEqual(['previous.crt', 'tls.crt', 'tls.key']);
    const order = await bundleOf(namespace, 'members-ca');
    expect(await reconcileOnce()).toMatch(new RegExp(`old CA.* Secret ${namespace}/box-tls`));
    // The organization's bundle starts with the issuing CA, which signals the switch to other controllers. `members-ca`
    // keeps its order, to avoid restarts.
    expect(await bundleOf(namespace, 'organization-ca')).toEqual([next, old]);
    expect(await bundleOf(namespace, 'members-ca')).toEqual(order);
  });

  it('stays trusted until none of its certificates is in use and the waiting period has passed', async () => {
    expect((await leaf()).renewed).toBe(true);
    const secret = (await get(SECRETS, { namespace, name: 'box-tls' }))!;
    expect(issuedBy(secretText(secret, 'tls.crt')!, next)).toBe(true);
    advanceClock(60 * minute);
    expect(await reconcileOnce()).toMatch(/old CA.* Pod [^,]*box-0$/);
    await pod();
    await reconcileOnce();
    expect(await reconcileOnce()).toContain('trusted until');
    advanceClock(10 * minute);
    await reconcileOnce();
    expect(await reconcileOnce()).toMatch(/^CertificatesValid: /);
    expect(await bundleOf(namespace, 'organization-ca')).toEqual([next]);
    expect(await bundleOf(`${name}-bravo`, 'members-ca')).not.toContain(old);
    expect(Object.keys((await caSecret()).data!).sort()).toEqual(['tls.crt', 'tls.key']);
    await leaf();
    expect(secretText(await get(SECRETS, { namespace, name: 'box-tls' }), 'ca.crt')).toBe(next);
  });

  it('does not rotate twice for one request, and rotates automatically at 60 % of its lifetime', async () => {
    await reconcileOnce();
    expect(secretText(await caSecret(), 'next.crt')).toBeUndefined();
    const { notBefore, notAfter } = inspect(next);
    time = new Date(notBefore.getTime() + 0.61 * (notAfter.getTime() - notBefore.getTime()));
    await reconcileOnce();
    expect(secretText(await caSecret(), 'next.crt')).toBeDefined();
  });
});

describe("the operator's CA", () => {
  it('rotates through the same phases', async () => {
    const key = { namespace: operatorNamespace, name: 'quorum-operator-ca' };
    // The previous test advanced the clock by six years, so this CA is also due.
    await reconcileOnce();
    expect(secretText(await get(SECRETS, key), 'next.crt')).toBeDefined();
    const withoutCaches = await startProcess();
    await ensureOperatorCa(withoutCaches);
    advanceClock(60 * minute);
    await ensureOperatorCa(withoutCaches);
    expect((await get(SECRETS, key))!.metadata.annotations?.['quorum-operator.io/trusted-since']).toBeUndefined();
    const steps: string[][] = [];
    for (let i = 0; i < 8; i += 1) {
      await reconcileOnce();
      steps.push(Object.keys((await get(SECRETS, key))!.data!).sort());
      advanceClock(6 * minute);
    }
    const kinds = steps.map((keys) =>
      keys.includes('next.crt') ? 'spreading' : keys.includes('previous.crt') ? 'reissuing' : 'rest',
    );
    expect([...new Set(kinds)]).toEqual(['spreading', 'reissuing', 'rest']);
    const current = secretText(await get(SECRETS, key), 'tls.crt')!;
    const clientCertificate = await get(SECRETS, { namespace: operatorNamespace, name: 'quorum-operator-client-tls' });
    expect(issuedBy(secretText(clientCertificate, 'tls.crt')!, current)).toBe(true);
    expect(await bundleOf(namespace, 'operator-ca')).toEqual([current]);
  });
});

describe('certificate expiry', () => {
  it("lists the expiry of the operator's certificates and each organization's CA", async () => {
    await reconcileOnce();
    const { status } = (await get(CONSORTIUMS, { name })) as Consortium;
    expect(status?.certificates?.map((certificate) => certificate.name)).toEqual([
      `${operatorNamespace}/quorum-operator-ca`,
      `${operatorNamespace}/quorum-operator-client-tls`,
      `${namespace}/organization-ca`,
      `${name}-bravo/organization-ca`,
    ]);
  });
});

it('reissues CAs and certificates after a fast clock is set back, keeping the CA keys', async () => {
  const key = secretText(await caSecret(), 'tls.key');
  time = new Date('2026-01-01T12:00:00Z');
  await reconcileOnce();
  await reconcileOnce();
  await reconcileOnce();
  await leaf();
  const box = await get(SECRETS, { namespace, name: 'box-tls' });
  const [issuing] = await bundleOf(namespace, 'organization-ca');
  const all = [
    issuing!,
    secretText(box, 'tls.crt')!,
    secretText(box, 'ca.crt')!,
    ...(await bundleOf(`${name}-bravo`, 'members-ca')),
    ...(await bundleOf(namespace, 'operator-ca')),
  ];
  expect(all.filter((pem) => inspect(pem).notBefore > time)).toEqual([]);
  expect(issuedBy(secretText(box, 'tls.crt')!, issuing!)).toBe(true);
  expect(secretText(await caSecret(), 'tls.key')).toBe(key);
  // The rotation started by the earlier tests continues.
  expect(await reconcileOnce()).toMatch(/^AuthorityRotating: .*trusted by/);
});
