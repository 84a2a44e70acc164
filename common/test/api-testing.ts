import { randomBytes } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { connect, type KubeClient } from '../src/kube/client.ts';
import { NAMESPACES } from '../src/kube/resources.ts';
import { withDelays } from './delays.ts';

export function testClient(kubeconfig: string): KubeClient {
  const client = withDelays(connect({ kubeconfig }));
  onTestFinished(() => client.close());
  return client;
}

/** Creates a unique namespace, to isolate tests that share an API server. */
export async function testNamespace(client: KubeClient, labels: Record<string, string> = {}): Promise<string> {
  const name = `t-${randomBytes(5).toString('hex')}`;
  await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
  return name;
}

/** Counts the client's non-GET requests, from its own metric. */
export async function countWrites(client: KubeClient): Promise<number> {
  const { values } = await client.metrics.requests.get();
  return values.filter(({ labels }) => labels.method !== 'GET').reduce((sum, { value }) => sum + value, 0);
}

export async function countRequests(client: KubeClient): Promise<number> {
  const { values } = await client.metrics.requests.get();
  return values.reduce((sum, { value }) => sum + value, 0);
}
