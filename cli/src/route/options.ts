import type { ValuesOf } from '../base/command-line.ts';
import { clusterOptions } from '../base/options.ts';

/** Options for reaching a gateway. Commands add `--signer`, `--node` or both. */
export const routeOptions = {
  '-n, --namespace <NS>': 'Namespace of the organization',
  '--relay-namespace <NS>': 'Namespace for the relay pod. Default: the first usable entry of spec.rpc.clients',
  '--relay-image <IMAGE>':
    "Image for the relay pod, which must contain /usr/local/bin/node. Default: the gateway's image",
  '--url <URL>': 'Gateway URL, such as its status.externalUrl. Without -n, no kubeconfig is needed',
  '--ca-file <FILE>':
    "File with the CA of the gateway's certificate. Default: with -n, ConfigMap organization-ca, and otherwise the system's CAs",
  '--tls-server-name <NAME>': "Server name in the gateway's certificate, if it differs from the host of --url",
  ...clusterOptions,
} as const;

export type RouteValues = Partial<ValuesOf<typeof routeOptions>> & {
  readonly signer?: string | undefined;
  readonly node?: string | undefined;
};

export function checkRouteValues(values: RouteValues): void {
  const { url, namespace } = values;
  for (const option of ['namespace', 'relay-namespace', 'signer', 'node'] as const) {
    const name = values[option];
    if (name !== undefined && !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name))
      throw new Error(`--${option} ${name}: expected a Kubernetes name of up to 63 lowercase letters, digits and "-"`);
  }
  if (url === undefined) {
    if (namespace === undefined)
      throw new Error('no gateway is specified. Pass the namespace of the organization with -n, or --url https://…');
    return;
  }
  if (!url.startsWith('https://') || !URL.canParse(url))
    throw new Error(`--url ${url}: expected https://HOST or https://HOST:PORT`);
  if ((values['relay-namespace'] ?? values['relay-image']) !== undefined)
    throw new Error('--url connects without a relay, so it cannot be combined with --relay-namespace or --relay-image');
}
