import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { Secret, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { expect, it } from 'vitest';
import { NOW, observe, pod, quorumNode, statefulSet } from '../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { issuedBy } from '../../domain/pki/inspect.ts';
import { secretData, secretText } from '../../domain/pki/secrets.ts';
import { shortHash } from '../../domain/workload/children/hash.ts';
import { ensureCertificates, removeOldCertificates } from './children.ts';
import type { NodeObservation } from './observation.ts';
import { accessOf } from './plan.ts';
import { certificateSecretOf } from './tessera-connection.ts';

const namespace = 'demo-alpha';
/** Names of the Secrets with the node's client certificates for its two Tesseras. */
const [FIRST, NEXT] = ['alpha-member-ptm-tls', `alpha-member-ptm-${shortHash(namespace, 'new')}-tls`];
const podSpec = (tessera: string, where = namespace, secretName = tessera === 'new' ? NEXT : FIRST) => ({
  containers: [{ name: 'geth', args: ['--ptm.url', `https://${tessera}.${where}.svc:9101`] }],
  volumes: [{ name: 'ptm-tls', secret: { secretName } }],
});

/** Observes a member that switches from Tessera `old` to `new`. */
function changing(template: string, running: string): NodeObservation {
  return observe({
    node: quorumNode({ role: 'Member', tesseraRef: { name: 'new' } }, { name: 'alpha-member' }),
    statefulSet: partial<StatefulSet>({ ...statefulSet('one'), spec: { template: { spec: podSpec(template) } } }),
    pod: { ...pod(), spec: podSpec(running) },
  });
}

it.each([
  ['while it waits for the new one', changing('old', 'old'), ['new', 'old']],
  ['until its pod is replaced', changing('new', 'old'), ['new', 'old']],
  ['only until then', changing('new', 'new'), ['new']],
])('a node may reach its previous Tessera %s', (_, observation, names) => {
  expect(accessOf(observation).tesseras).toEqual(names.map((name) => ({ name, namespace })));
});

it("ignores another organization's Tessera in the node's pod spec", () => {
  const observation = { ...changing('new', 'new'), pod: { ...pod(), spec: podSpec('foreign', 'demo-bravo') } };
  expect(accessOf(observation).tesseras).toEqual([{ name: 'new', namespace }]);
});

async function secretsOf(...tesseras: string[]) {
  const secrets = new Map<string, Secret>();
  const cas = new Map<string, string>();
  for (const name of ['organization', ...tesseras]) {
    const { certificatePem, keyPem } = await createCa({ commonName: name, now: NOW, days: 30 });
    const secretName = name === 'organization' ? 'organization-ca' : `${name}-nodes-ca`;
    const data = secretData({ 'tls.crt': certificatePem, 'tls.key': keyPem });
    secrets.set(secretName, { apiVersion: 'v1', kind: 'Secret', metadata: { name: secretName, namespace }, data });
    cas.set(name, certificatePem);
  }
  const keep = async (_: ResourceType, object: Secret) => {
    secrets.set(object.metadata.name, object);
    return { object, changed: true, created: true };
  };
  const deps = {
    now: () => NOW,
    config: { clusterDomain: 'cluster.local' },
    applier: { apply: keep, createOnly: keep },
    client: {
      get: async () => undefined,
      delete: async (_: ResourceType, { name }: { name: string }) => secrets.delete(name),
    },
    informers: {
      of: () => ({ get: ({ name }: { name: string }) => secrets.get(name), list: () => [...secrets.values()] }),
      isFollowing: () => true,
    },
  } as unknown as ControllerDeps;
  /** Maps each client certificate Secret to the Tessera that accepts it. */
  const acceptedBy = () =>
    Object.fromEntries(
      [...secrets]
        .filter(([name]) => name.startsWith('alpha-member-ptm-'))
        .map(([name, secret]) => {
          const certificate = secretText(secret, 'tls.crt')!;
          return [name, tesseras.find((tessera) => issuedBy(certificate, cas.get(tessera)!))];
        }),
    );
  return { deps, secrets, takenBy: acceptedBy };
}

it('keeps the certificate for the previous Tessera until the pod is replaced, and issues another for the next pod', async () => {
  const { deps, takenBy: acceptedBy } = await secretsOf('old', 'new');
  const reconcile = async (observation: NodeObservation, keepsTemplate = false) => {
    await ensureCertificates(deps, observation, keepsTemplate);
    await removeOldCertificates(deps, observation);
    return acceptedBy();
  };
  expect(await reconcile(changing('old', 'old'), true)).toEqual({ [FIRST]: 'old' });
  // The new Tessera is Ready, and the template is about to change.
  expect(await reconcile(changing('old', 'old'))).toEqual({ [FIRST]: 'old', [NEXT]: 'new' });
  expect(await reconcile(changing('new', 'old'))).toEqual({ [FIRST]: 'old', [NEXT]: 'new' });
  expect(await reconcile(changing('new', 'new'))).toEqual({ [NEXT]: 'new' });
});

it('switches to another Tessera even if the previous one was deleted', async () => {
  const { deps, secrets, takenBy: acceptedBy } = await secretsOf('old', 'new');
  await ensureCertificates(deps, changing('old', 'old'), true);
  secrets.delete('old-nodes-ca');
  await ensureCertificates(deps, changing('old', 'old'), false);
  expect(acceptedBy()).toEqual({ [FIRST]: 'old', [NEXT]: 'new' });
});

it.each([
  ['for a new node', undefined, undefined, FIRST],
  [
    'once pod and template mount the first Secret for the new Tessera',
    podSpec('new', namespace, FIRST),
    podSpec('new', namespace, FIRST),
    FIRST,
  ],
  [
    'while only the template mounts the first Secret for the new Tessera',
    podSpec('new', namespace, FIRST),
    podSpec('old'),
    FIRST,
  ],
  ['for a second Tessera', podSpec('old'), podSpec('old'), NEXT],
])('names the certificate Secret so that no extra restart is needed %s', (_, template, running, name) => {
  const observation = {
    ...changing('new', 'new'),
    statefulSet: template && partial<StatefulSet>({ ...statefulSet('one'), spec: { template: { spec: template } } }),
    pod: running && { ...pod(), spec: running },
  };
  expect(certificateSecretOf({ name: 'new', namespace }, observation)).toBe(name);
});
