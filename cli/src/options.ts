import { KubeClient } from '@quorum-operator/operator/kube/client.ts';
import { type AccessSource, clusterAccess } from '@quorum-operator/operator/kube/credentials.ts';
import { environmentProxy } from './proxy.ts';

/** Options of every command that asks the cluster. */
export const clusterOptions = {
  kubeconfig: { type: 'string' },
  context: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

export const clusterUsage = `  --kubeconfig FILE    default: KUBECONFIG or ~/.kube/config
  --context NAME       context of the kubeconfig`;

/** Access as kubectl has it. Unlike the operator, the CLI honours proxy variables. */
export function accessOf(kubeconfig: string | undefined, context: string | undefined): AccessSource {
  const source = clusterAccess(kubeconfig, context);
  return {
    async current(fresh) {
      const access = await source.current(fresh);
      return { ...access, proxyUrl: access.proxyUrl ?? environmentProxy(access.server, process.env) };
    },
  };
}

/** The cluster that the options name. */
export function cluster({ kubeconfig, context }: { kubeconfig?: string; context?: string }): KubeClient {
  return new KubeClient(accessOf(kubeconfig, context), { userAgent: 'kubectl-quorum' });
}

/** @throws Error naming what may be written */
export function oneOf<T extends string>(option: string, value: string, allowed: readonly T[]): T {
  if (allowed.includes(value as T)) return value as T;
  throw new Error(`--${option} ${value}: write ${allowed.join(', ')}`);
}
