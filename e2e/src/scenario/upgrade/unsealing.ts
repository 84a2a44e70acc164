/** A client that unseals an organization's Tessera key all the time, because Tessera itself does so only at its start. */
import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy, Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images } from '@quorum-operator/tools/demo/install.ts';
import {
  CLIENT_NAMESPACE,
  CONSORTIUM,
  organizationCa,
  organizationNamespace,
} from '@quorum-operator/tools/demo/network.ts';
import type { Unsealing, UnsealSettings } from '../../../fixtures/client/unseal.ts';
import { BREAK_GLASS, declareEmergency, endEmergency } from '../break-glass.ts';
import { startClient } from './client-job.ts';
import { signerOf, TESSERA_KEY } from './network.ts';

/** The client uses Tessera's certificate and sealed key. Returns a function that lists its attempts so far. */
export async function startUnsealing(
  cluster: Cluster,
  images: Images,
  organization: string,
): Promise<() => Promise<Unsealing[]>> {
  const namespace = organizationNamespace(organization);
  const [name, tessera] = [`unseal-${organization}`, `${organization}-tessera`];
  const filesOf = async (secret: string): Promise<Record<string, string>> => {
    const { data = {} } = await getJson<Secret>(cluster, ['secret', secret, '-n', namespace]);
    return Object.fromEntries(Object.entries(data).map(([file, text]) => [file, atob(text)]));
  };
  const settings: UnsealSettings = {
    url: `https://${objectNames.signerOps(signerOf(organization))}.${namespace}.svc:${ports.ops}`,
    node: { consortium: CONSORTIUM, organization, namespace, name: tessera },
    tls: { certFile: '/run/client/tls.crt', keyFile: '/run/client/tls.key', organizationCaFile: '/run/client/ca.crt' },
    sealedFile: `/run/client/${TESSERA_KEY}.json`,
  };
  const files = {
    ...(await filesOf(objectNames.tls(tessera))),
    ...(await filesOf(`${tessera}-${TESSERA_KEY}-sealed`)),
    'ca.crt': await organizationCa(cluster, organization),
  };
  // Only an emergency permits a further NetworkPolicy in an organization's namespace.
  const namespaces = await declareEmergency(cluster, 'admit a client that unseals');
  await applyManifests(cluster, [admitToOpsPort(namespace, name)], BREAK_GLASS);
  await endEmergency(cluster, namespaces);
  return startClient(cluster, images, { name, args: ['unseal'], env: { SETTINGS: JSON.stringify(settings) }, files });
}

function admitToOpsPort(namespace: string, app: string): NetworkPolicy {
  const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': CLIENT_NAMESPACE } };
  const from = [{ namespaceSelector, podSelector: { matchLabels: { app } } }];
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: app, namespace },
    spec: { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ from, ports: [{ port: ports.ops }] }] },
  };
}
