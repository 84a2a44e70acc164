import type { PodSpec } from '@quorum-operator/common/kube/manifests.ts';

/** A Service and a Deployment that never has more than one pod. */
export function singleServer(metadata: { name: string }, port: number, spec: PodSpec): object[] {
  const labels = { app: metadata.name };
  const template = { metadata: { labels }, spec };
  const deployment = { replicas: 1, strategy: { type: 'Recreate' }, selector: { matchLabels: labels }, template };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port, targetPort: port }] } },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: deployment },
  ];
}
