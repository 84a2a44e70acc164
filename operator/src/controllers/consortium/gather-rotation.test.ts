import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { ConfigMap, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { type ResourceType, typeName } from '@quorum-operator/common/kube/types.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { consortium } from '../../../test/consortium/testing.ts';
import type { Claim } from '../../domain/directory/claims.ts';
import { TRUSTS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { bundle, caState } from '../../domain/pki/ca.ts';
import { certificatesOf, shortFingerprint } from '../../domain/pki/inspect.ts';
import { gatherRotation } from './gather-rotation.ts';

const [alpha] = consortium().spec.organizations;
const claim = (namespace: string, segment: boolean): Claim => ({
  organization: alpha!,
  namespace,
  isTesseraNamespace: segment,
  state: 'ours',
});
const claims = [claim('demo-alpha', false), claim('demo-alpha-tessera', true)];
const namespaces = claims.map(({ namespace }) => namespace);
const now = new Date();
const [current, next] = await Promise.all(['one', 'two'].map((commonName) => createCa({ commonName, now, days: 10 })));
const encode = (text: string) => Buffer.from(text).toString('base64');
const secret: Secret = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: objectNames.organizationCa, namespace: 'demo-alpha', resourceVersion: '1' },
  type: 'kubernetes.io/tls',
  data: {
    'tls.crt': encode(current!.certificatePem),
    'tls.key': encode(current!.keyPem),
    'next.crt': encode(next!.certificatePem),
    'next.key': encode(next!.keyPem),
  },
};
const both = bundle([current!.certificatePem, next!.certificatePem]);
const trusted = (pem: string) => certificatesOf(pem).map(shortFingerprint).join('-');

/**
 * Lists the objects that do not trust the next CA. Only those in the Tessera namespace vary, as set by `options`.
 * @param options.volume makes the pods node pods with this volume
 * @param options.backup makes the certificate and pod belong to a backup, with the pod in this phase
 */
function untrusting(options: {
  configMaps: string;
  leaf: string;
  pod: string;
  volume?: string;
  /** The second namespace belongs to another organization. */
  foreign?: boolean;
  backup?: 'Running' | 'Succeeded';
}): readonly string[] {
  const byNamespace = (namespace: string, own: string, other: string) => (namespace === 'demo-alpha' ? own : other);
  const objects = (type: ResourceType, namespace: string): UntypedObject[] => {
    const metadata = { namespace, name: 'box-0' };
    const ofBackup = { [labels.component]: 'backup', [labels.instance]: 'box' };
    switch (typeName(type)) {
      case typeName(SECRETS):
        return [
          {
            apiVersion: 'v1',
            kind: 'Secret',
            metadata: { namespace, name: 'box-tls', ...(options.backup ? { labels: ofBackup } : {}) },
            type: 'kubernetes.io/tls',
            data: { 'ca.crt': encode(byNamespace(namespace, both, options.leaf)) },
          },
        ];
      case typeName(PODS): {
        if (options.backup) {
          const pod = { ...metadata, labels: ofBackup };
          return [{ apiVersion: 'v1', kind: 'Pod', metadata: pod, status: { phase: options.backup } }];
        }
        const annotations = { [TRUSTS_ANNOTATION]: trusted(byNamespace(namespace, both, options.pod)) };
        const component = options.volume ? 'node' : 'tessera';
        const pod = { ...metadata, annotations, labels: { [labels.component]: component } };
        const volumes = [{ name: options.volume }];
        return [{ apiVersion: 'v1', kind: 'Pod', metadata: pod, spec: { volumes } }];
      }
      default:
        return [];
    }
  };
  const informers = {
    of: (type: ResourceType) => ({
      list: (namespace: string) => objects(type, namespace),
      get: ({ namespace = '', name }: { namespace?: string; name: string }): ConfigMap | undefined =>
        typeName(type) === typeName(CONFIGMAPS)
          ? {
              apiVersion: 'v1',
              kind: 'ConfigMap',
              metadata: { namespace, name },
              data: { 'ca.crt': byNamespace(namespace, both, options.configMaps) },
            }
          : undefined,
    }),
  };
  return gatherRotation({ informers } as never, secret, options.foreign ? ['demo-alpha'] : namespaces, claims)!
    .untrusting;
}

describe('a CA rotation', () => {
  const old = current!.certificatePem;

  it('reads the next CA from the Secret', () => expect(caState(secret)?.next).toBeDefined());

  it('proceeds when every object trusts the next CA', () =>
    expect(untrusting({ configMaps: both, leaf: both, pod: both })).toEqual([]));

  it('waits for the bundles, certificates and pods in the Tessera namespace', () => {
    expect(untrusting({ configMaps: old, leaf: both, pod: both })).toEqual([
      'ConfigMap demo-alpha-tessera/organization-ca',
      'ConfigMap demo-alpha-tessera/members-ca',
    ]);
    expect(untrusting({ configMaps: both, leaf: old, pod: both })).toEqual(['Secret demo-alpha-tessera/box-tls']);
    expect(untrusting({ configMaps: both, leaf: both, pod: old })).toEqual(['Pod demo-alpha-tessera/box-0']);
  });

  it("waits for another organization's Tessera only if that trusts the current CA", async () => {
    const unrelated = await createCa({ commonName: 'other', now, days: 10 });
    const tessera = (pod: string) => untrusting({ configMaps: both, leaf: both, pod, foreign: true });
    expect(tessera(old)).toEqual(['Pod demo-alpha-tessera/box-0']);
    expect(tessera(unrelated.certificatePem)).toEqual([]);
  });

  it('waits only for nodes that use Tessera', () => {
    const node = (volume: string) => untrusting({ configMaps: both, leaf: both, pod: old, volume });
    expect(node('ptm-tls')).toEqual(['Pod demo-alpha-tessera/box-0']);
    expect(node('tls')).toEqual([]);
  });

  it('waits for the certificate of a running backup, but not of a finished one', () => {
    const backup = (phase: 'Running' | 'Succeeded') =>
      untrusting({ configMaps: both, leaf: old, pod: both, backup: phase });
    expect(backup('Running')).toEqual(['Secret demo-alpha-tessera/box-tls']);
    expect(backup('Succeeded')).toEqual([]);
  });
});
