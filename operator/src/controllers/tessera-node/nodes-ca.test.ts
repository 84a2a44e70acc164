import { labels } from '@quorum-operator/common/base/names.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Pod, Secret, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { type ResourceType, typeName } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { observe } from '../../../test/tessera-node/testing.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { CERTIFICATE_ANNOTATION } from '../../domain/pki/annotations.ts';
import { issuingCa, ROTATE_ANNOTATION, stableTrustBundle } from '../../domain/pki/ca.ts';
import { ensureCertificate } from '../../domain/pki/certificate.ts';
import { certificatesOf, issuedBy } from '../../domain/pki/inspect.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { nodesCaSecret } from '../../domain/tessera/secrets.ts';
import { decide } from './decide.ts';
import { readNodesCa, rotateNodesCa } from './nodes-ca.ts';
import { parentOf } from './plan.ts';
import { configSecretNameOf } from './rollout/decide.ts';
import { status } from './status.ts';

const MINUTE = 60_000;
const TEN_YEARS = 3650;
const encode = (text: string) => Buffer.from(text).toString('base64');
const where = { namespace: 'demo-alpha' };

/** Simulates a Tessera, a node that uses it, and the cluster objects involved in rotating the nodes' CA. */
class Network {
  time = new Date('2026-03-01T12:00:00Z');
  readonly #secrets = new Map<string, Secret>();
  #version = 0;
  #configurations = 0;
  statefulSet: StatefulSet | undefined;
  tesseraPod: Pod | undefined;
  node: Pod | undefined;
  /** Client certificate that geth loaded at startup. */
  gethCertificate = '';

  readonly deps = {
    now: () => this.time,
    config: { trustSpreadSeconds: 600 },
    informers: {
      isFollowing: () => true,
      of: (type: ResourceType) => ({
        get: ({ name }: { name: string }) => this.#secrets.get(name),
        list: () =>
          typeName(type) === typeName(SECRETS)
            ? [...this.#secrets.values()]
            : [this.tesseraPod, this.node].flatMap((pod) => (typeName(type) === typeName(PODS) && pod ? [pod] : [])),
      }),
    },
    applier: {
      apply: async (_: ResourceType, object: Secret) => ({ object: this.store(object), changed: true }),
      createOnly: async (_: ResourceType, object: Secret) => ({ object: this.store(object), created: true }),
    },
    client: {
      get: async () => undefined,
      patch: async (_: ResourceType, key: { name: string }, patch: never) => this.#patch(key.name, patch),
    },
  } as unknown as ControllerDeps;

  store(secret: Secret): Secret {
    this.#version += 1;
    const stored = { ...secret, metadata: { ...secret.metadata, resourceVersion: `${this.#version}` } };
    this.#secrets.set(secret.metadata.name, stored);
    return stored;
  }

  secret = (name: string) => this.#secrets.get(name);

  #patch(name: string, { metadata, data = {} }: Secret): Secret {
    const before = this.#secrets.get(name)!;
    if (before.metadata.resourceVersion !== metadata.resourceVersion)
      throw new KubeApiError({ status: 409, reason: 'Conflict', message: 'changed' } as never);
    const merged = (old: object | undefined, change: object | undefined) =>
      Object.fromEntries(Object.entries({ ...old, ...change }).filter(([, value]) => value !== null)) as Record<
        string,
        string
      >;
    const annotations = merged(before.metadata.annotations, metadata.annotations);
    return this.store({ ...before, metadata: { ...before.metadata, annotations }, data: merged(before.data, data) });
  }

  observe() {
    const pods = this.tesseraPod ? [this.tesseraPod] : [];
    const { statefulSet } = this;
    const home = where.namespace;
    const nodesCa = readNodesCa(this.deps, this.secret('alpha-tessera-nodes-ca'), {
      statefulSet,
      pods,
      organizationNamespace: home,
    });
    return observe({ now: this.time, nodesCa, statefulSet, pods, certificates: [] });
  }

  async reconcileTessera(): Promise<string> {
    const observation = this.observe();
    await rotateNodesCa(this.deps, observation);
    if (observation.nodesCa?.kind !== 'usable') throw new Error('no authority');
    const trusted = stableTrustBundle(observation.nodesCa.rotation.state);
    const current = configSecretNameOf(this.statefulSet?.spec.template) ?? '';
    if (secretText(this.secret(current), 'nodes-ca.crt') !== trusted) {
      this.#configurations += 1;
      const secretName = `config-${this.#configurations}`;
      this.store({
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { ...where, name: secretName },
        data: { 'nodes-ca.crt': encode(trusted) },
      });
      const template = { spec: { volumes: [{ name: 'config', secret: { secretName } }] } };
      this.statefulSet = partial<StatefulSet>({
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { ...where, name: 'alpha-tessera' },
        spec: { template },
      });
    }
    const { conditions } = status(observation, { kind: 'ready', reason: 'Serving', message: '' }, this.time);
    const condition = conditions?.find(({ type }) => type === 'CertificatesValid');
    return `${condition?.reason}: ${condition?.message}`;
  }

  restartTessera(): void {
    const { spec } = this.statefulSet!.spec.template;
    this.tesseraPod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...where, name: 'alpha-tessera-0' }, spec };
  }

  /** Renews the node's client certificate, as the QuorumNode controller does. */
  async reconcileNode(): Promise<string> {
    const ca = issuingCa(this.secret('alpha-tessera-nodes-ca'))!;
    const secretName = 'box-ptm-tls';
    const request = { ...where, secretName, labels: {}, commonName: 'box', usages: ['client'] as const, days: 365 };
    return (await ensureCertificate(this.deps, { ...request, ca: { ...ca, bundle: 'ORGANIZATION' } })).fingerprint;
  }

  async restartNode(): Promise<void> {
    const annotations = { [CERTIFICATE_ANNOTATION]: await this.reconcileNode() };
    const metadata = { ...where, name: 'box-0', annotations, labels: { [labels.component]: 'node' } };
    this.node = partial<Pod>({ apiVersion: 'v1', kind: 'Pod', metadata });
    this.gethCertificate = secretText(this.secret('box-ptm-tls'), 'tls.crt')!;
  }

  trusted(): string[] {
    const secretName = configSecretNameOf(this.tesseraPod)!;
    return certificatesOf(secretText(this.secret(secretName), 'nodes-ca.crt')!);
  }

  /** geth presents the certificate that it loaded at startup, and the gateway presents the Secret's current one. */
  refused(): string[] {
    const certificates = { geth: this.gethCertificate, door: secretText(this.secret('box-ptm-tls'), 'tls.crt')! };
    return Object.entries(certificates)
      .filter(([, pem]) => !this.trusted().some((ca) => issuedBy(pem, ca)))
      .map(([client]) => client);
  }
}

async function network(): Promise<Network> {
  const all = new Network();
  const ca = await createCa({
    commonName: 'demo/alpha/alpha-tessera nodes',
    now: all.time,
    days: TEN_YEARS,
  });
  all.store(nodesCaSecret(parentOf(observe()), ca));
  await all.reconcileTessera();
  all.restartTessera();
  await all.restartNode();
  return all;
}

describe("the nodes' CA of a Tessera", () => {
  it('takes no rotation step that was decided on an earlier version of its Secret', async () => {
    const all = await network();
    all.time = new Date('2033-01-01T00:00:00Z');
    const outdated = all.observe();
    const changed = all.store(all.secret('alpha-tessera-nodes-ca')!);
    await rotateNodesCa(all.deps, outdated);
    expect(all.secret('alpha-tessera-nodes-ca')).toBe(changed);
  });

  it('appears in the status with its expiry, and is not rotated while new', async () => {
    const all = await network();
    expect(await all.reconcileTessera()).toMatch(/^CertificatesValid: /);
    const { certificates } = status(all.observe(), { kind: 'ready', reason: 'Serving', message: '' }, all.time);
    expect(certificates).toEqual([
      {
        name: 'alpha-tessera-nodes-ca',
        notAfter: expect.stringMatching(/^2036-02-/),
        renewAt: expect.stringMatching(/^2032-02-/),
      },
    ]);
  });

  it.each([
    [
      'at 60 % of its lifetime',
      (all: Network) => {
        all.time = new Date('2032-03-01T00:00:00Z');
      },
    ],
    [
      'on request by annotation',
      (all: Network) => {
        const secret = all.secret('alpha-tessera-nodes-ca')!;
        all.store({ ...secret, metadata: { ...secret.metadata, annotations: { [ROTATE_ANNOTATION]: 'one' } } });
      },
    ],
  ])('rotates the CA %s without ever rejecting a node', async (_, begin) => {
    const all = await network();
    begin(all);
    // Renew the node's one-year certificate first, which is unrelated to the rotation.
    await all.restartNode();
    const [old] = all.trusted();
    const reported = new Set<string>();
    const trusted = new Set<number>();
    const refused: string[] = [];
    for (let tick = 1; tick <= 40; tick += 1) {
      reported.add(await all.reconcileTessera());
      refused.push(...all.refused());
      await all.reconcileNode();
      refused.push(...all.refused());
      // Tessera and the node restart at different times.
      if (tick % 5 === 0) all.restartTessera();
      refused.push(...all.refused());
      if (tick % 7 === 0) await all.restartNode();
      refused.push(...all.refused());
      trusted.add(all.trusted().length);
      all.time = new Date(all.time.getTime() + 5 * MINUTE);
    }
    expect(refused).toEqual([]);
    expect([...trusted]).toEqual([1, 2]);
    expect(all.trusted()).toHaveLength(1);
    expect(all.trusted()).not.toContain(old);
    expect(Object.keys(all.secret('alpha-tessera-nodes-ca')!.data!).sort()).toEqual(['tls.crt', 'tls.key']);
    const messages = [...reported].join('\n');
    expect(messages).toMatch(/AuthorityRotating: .*trusted by .*Pod demo-alpha\/alpha-tessera-0\./);
    expect(messages).toMatch(/old CA.* Pod demo-alpha\/box-0\./);
  });

  it('reports a deleted and recreated CA until Tessera restarts', async () => {
    const all = await network();
    const days = TEN_YEARS;
    const another = await createCa({ commonName: 'demo/alpha/alpha-tessera nodes', now: all.time, days });
    all.store(nodesCaSecret(parentOf(observe()), another));
    await all.reconcileTessera();
    expect(await all.reconcileTessera()).toMatch(
      /^AuthorityRotating: Secret demo-alpha\/alpha-tessera-nodes-ca.*deleted.*restart.* Pod demo-alpha\/alpha-tessera-0/,
    );
    all.restartTessera();
    expect(await all.reconcileTessera()).toMatch(/^CertificatesValid: /);
  });

  it('reports a damaged CA, and blocks changes to the pod template', async () => {
    const all = await network();
    const secret = all.secret('alpha-tessera-nodes-ca')!;
    all.store({ ...secret, data: { ...secret.data, 'tls.key': encode('nothing') } });
    expect(decide(all.observe())).toEqual([
      expect.objectContaining({
        reason: 'CertificateNotReady',
        blocks: 'template',
        message: expect.stringMatching(/^Secret demo-alpha\/alpha-tessera-nodes-ca.*delete/),
      }),
    ]);
  });
});
