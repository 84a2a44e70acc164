import { isIPv6 } from 'node:net';
import { withPluginCredential } from './credential-plugin.ts';
import type { Login } from './kubeconfig.ts';
import type { ApiServerAccess } from './types.ts';

export type { ApiServerAccess };

/** Provides credentials. Called before each request, so implementations cache their result. */
export interface AccessSource {
  /** @param fresh bypasses the cache, because the last credentials were rejected */
  current(fresh?: boolean): Promise<ApiServerAccess>;
}

/** Maximum delay before a rotated token or CA is used. */
const RECHECK_MS = 10_000;

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/** Loaded on first use: unbundled, the library is hundreds of files, and many commands need no cluster. */
const library = () => import('./kubeconfig.ts');

export function inClusterAccess(
  env: Record<string, string | undefined> = process.env,
  directory = SERVICE_ACCOUNT,
): AccessSource {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env;
  if (!host || !port) {
    throw new Error('Not in a pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set. Use a kubeconfig.');
  }
  const server = `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
  return cached(async () => (await library()).serviceAccountLogin(server, directory));
}

/** @param config path of a kubeconfig, or its text; default: the files in KUBECONFIG, or ~/.kube/config */
export function kubeconfigAccess(config?: string, context?: string): AccessSource {
  return cached(async () => (await library()).kubeconfigLogin(config, context));
}

export function clusterAccess(kubeconfig?: string, context?: string): AccessSource {
  const { KUBECONFIG, KUBERNETES_SERVICE_HOST } = process.env;
  const inCluster = (kubeconfig ?? context) === undefined && !KUBECONFIG && KUBERNETES_SERVICE_HOST !== undefined;
  return inCluster ? inClusterAccess() : kubeconfigAccess(kubeconfig, context);
}

function cached(read: () => Promise<Login>): AccessSource {
  let last: Login | undefined;
  let reading: Promise<Login> | undefined;
  let readAt = 0;
  return {
    async current(fresh = false) {
      if (reading === undefined || fresh || Date.now() - readAt >= RECHECK_MS) {
        readAt = Date.now();
        reading = read().catch((error: unknown) => {
          readAt = 0;
          // The files can be unreadable while the kubelet swaps their directory. The previous token is still valid
          // then.
          if (last === undefined) throw error;
          return last;
        });
      }
      last = await reading;
      return last.plugin === undefined ? last.access : withPluginCredential(last.access, last.plugin);
    },
  };
}
