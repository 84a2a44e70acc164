import { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { type AccessSource, clusterAccess } from '@quorum-operator/common/kube/credentials.ts';
import { environmentProxy } from './environment-proxy.ts';

export const clusterOptions = {
  '--kubeconfig <FILE>': 'Path to the kubeconfig file. Default: $KUBECONFIG or ~/.kube/config',
  '--context <NAME>': 'Name of the kubeconfig context to use',
} as const;

export const outputOption = { '-o, --output <FORMAT>': { help: 'Output format', choices: ['text', 'json'] } } as const;

/** Resolves cluster access as kubectl does. Unlike the operator, the CLI honours proxy variables. */
export function accessOf(kubeconfig: string | undefined, context: string | undefined): AccessSource {
  const source = clusterAccess(kubeconfig, context);
  return {
    async current(fresh) {
      const access = await source.current(fresh);
      return { ...access, proxyUrl: access.proxyUrl ?? environmentProxy(access.server, process.env) };
    },
  };
}

type ClusterValues = { kubeconfig?: string; context?: string };

export function cluster(
  { kubeconfig, context }: ClusterValues,
  access: AccessSource = accessOf(kubeconfig, context),
): KubeClient {
  return new KubeClient(access, { userAgent: 'kubectl-quorum' });
}

export function withCluster<T>(values: ClusterValues, use: (client: KubeClient) => Promise<T>): Promise<T> {
  const client = cluster(values);
  return use(client).finally(() => client.close());
}
