import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Container, PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { createCa } from '@quorum-operator/common/test/api-server/certificates.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { onTestFinished } from 'vitest';

const WEBHOOKS: ResourceType<UntypedObject> = {
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  kind: 'MutatingWebhookConfiguration',
  plural: 'mutatingwebhookconfigurations',
  namespaced: false,
};

/** The effect of Kyverno's always-pull-images together with a registry rewrite. */
export function mirrored(spec: PodSpec): PodSpec {
  const { containers, ...rest } = withMirror(spec);
  return { ...rest, containers: containers.map((container) => ({ ...container, imagePullPolicy: 'Always' })) };
}

export function withMirror(spec: PodSpec): PodSpec {
  const rewrite = (container: Container): Container => ({
    ...container,
    image: container.image?.replace(/^([^/]+\.[^/]+\/)?/, 'mirror.example/'),
  });
  return { ...spec, containers: spec.containers.map(rewrite), initContainers: spec.initContainers?.map(rewrite) };
}

/** Mutates a namespace's pods and pod templates through a webhook on loopback, until the test ends. */
export async function mutatePods(
  client: KubeClient,
  namespace: string,
  mutate: (spec: PodSpec) => PodSpec,
): Promise<void> {
  const ca = createCa('webhook');
  const { certificate, key } = ca.issue({ subject: { commonName: 'webhook' }, usage: 'server', ips: ['127.0.0.1'] });
  let isCalled = false;
  const server = createServer({ cert: certificate, key }, async (incoming, outgoing) => {
    const { request, ...review } = (await json(incoming)) as { request: { uid: string; object: UntypedObject } };
    const { spec } = request.object;
    const path = spec?.template ? '/spec/template/spec' : '/spec';
    const operations = spec ? [{ op: 'replace', path, value: mutate(spec.template?.spec ?? spec) }] : [];
    const patch = Buffer.from(JSON.stringify(operations)).toString('base64');
    isCalled = true;
    outgoing.setHeader('content-type', 'application/json');
    outgoing.end(
      JSON.stringify({ ...review, response: { uid: request.uid, allowed: true, patchType: 'JSONPatch', patch } }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const resources = ['pods', 'deployments', 'statefulsets', 'configmaps'];
  await client.create(WEBHOOKS, {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: WEBHOOKS.kind,
    metadata: { name: namespace },
    webhooks: [
      {
        name: 'mutate.policy.example',
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        timeoutSeconds: 30,
        clientConfig: { url, caBundle: Buffer.from(ca.certificate).toString('base64') },
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
        rules: [{ apiGroups: ['', 'apps'], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources }],
      },
    ],
  });
  const probe = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name: 'webhook-probe' } };
  const isInForce = async (): Promise<boolean> => {
    isCalled = false;
    await client.apply(CONFIGMAPS, probe, { fieldManager: 'test' });
    return isCalled;
  };
  onTestFinished(async () => {
    await client.delete(WEBHOOKS, { name: namespace });
    await until(async () => !(await isInForce()), 'the API server no longer calls the webhook');
    server.close().closeAllConnections();
  });
  await until(isInForce, 'the API server calls the webhook');
}
