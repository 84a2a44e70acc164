/** Secret `<gateway>-issuers` contains the issuers that running gateways reload, and stores their last good keys. */

import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type IssuersFileEntry, issuersFileSchema } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import { z } from 'zod';
import { secretText } from '../pki/secrets.ts';
import { stableJson } from '../workload/children/hash.ts';
import { base64Values, manifest } from '../workload/children/manifest.ts';

export const ISSUERS_KEY = 'issuers.json';
const FETCHES_KEY = 'fetches.json';

const fetchOutcome = z.object({
  issuer: z.string(),
  reason: z.enum(['JwksFetched', 'JwksFetchFailed', 'JwksHostNotAllowed']),
  /** Must be stable for the same failure, because each change causes a write. */
  message: z.string(),
});
export type FetchOutcome = z.output<typeof fetchOutcome>;

export interface StoredIssuers {
  readonly issuers: readonly IssuersFileEntry[];
  readonly fetches: readonly FetchOutcome[];
}

export function issuersSecret(owner: Namespaced, labels: Record<string, string>, stored: StoredIssuers): Secret {
  const { name, namespace } = owner.metadata;
  const files = { [ISSUERS_KEY]: stableJson({ issuers: stored.issuers }), [FETCHES_KEY]: stableJson(stored.fetches) };
  return manifest(
    { apiVersion: 'v1', kind: 'Secret', name: objectNames.issuers(name), namespace, labels, owner },
    { type: 'Opaque', data: base64Values(files) },
  );
}

/** A missing or damaged Secret reads as empty. */
export function storedIssuers(secret: Secret | undefined): StoredIssuers {
  try {
    const { issuers } = issuersFileSchema.parse(JSON.parse(secretText(secret, ISSUERS_KEY) ?? ''));
    return { issuers, fetches: z.array(fetchOutcome).parse(JSON.parse(secretText(secret, FETCHES_KEY) ?? '')) };
  } catch {
    return { issuers: [], fetches: [] };
  }
}
