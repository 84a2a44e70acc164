import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ClientCredentials } from './client.ts';

/** Cache lifetime of the certificate. It is renewed weeks before it expires. */
const CACHE_MS = 60_000;

/** A missing Secret is not cached, because no request works without the operator's client certificate. */
export function operatorCredentials(
  client: Pick<KubeClient, 'get'>,
  namespace: string,
  now: () => Date,
): () => Promise<ClientCredentials | undefined> {
  let cached: { readonly value: ClientCredentials; readonly until: number } | undefined;
  return async () => {
    if (cached && cached.until > now().getTime()) return cached.value;
    const secret = await client.get(SECRETS, { namespace, name: objectNames.operatorClientTls });
    const certificate = decoded(secret?.data?.['tls.crt']);
    const key = decoded(secret?.data?.['tls.key']);
    if (!certificate || !key) return undefined;
    cached = { value: { certificate, key }, until: now().getTime() + CACHE_MS };
    return cached.value;
  };
}

function decoded(base64: string | undefined): string | undefined {
  return base64 ? Buffer.from(base64, 'base64').toString('utf8') : undefined;
}
