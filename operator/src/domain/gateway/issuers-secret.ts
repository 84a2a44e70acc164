/** Secret `<gateway>-issuers` contains the issuers that running gateways reload, and stores their last good keys. */

import { parseJson } from '@quorum-operator/common/base/json.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import {
  ISSUER_ORIGINS_FILE,
  type IssuerOrigin,
  type IssuersFileEntry,
  issuerOriginsSchema,
  issuersFileSchema,
  REMOVED_USERS_FILE,
  type RemovedUsers,
  removedUsersSchema,
} from '@quorum-operator/common/contracts/issuers-file.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import { z } from 'zod';
import { secretData, secretText } from '../pki/secrets.ts';
import { stableJson } from '../workload/children/hash.ts';
import { manifest } from '../workload/children/manifest.ts';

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
  readonly origins?: readonly IssuerOrigin[] | undefined;
  readonly fetches: readonly FetchOutcome[];
  /** See REMOVED_USERS_FILE. */
  readonly removedUsers?: RemovedUsers | null | undefined;
}

export function issuersSecret(owner: Namespaced, labels: Record<string, string>, stored: StoredIssuers): Secret {
  const { name, namespace } = owner.metadata;
  const files = {
    [ISSUERS_KEY]: stableJson({ issuers: stored.issuers }),
    [FETCHES_KEY]: stableJson(stored.fetches),
    [ISSUER_ORIGINS_FILE]: stableJson(stored.origins ?? []),
    ...(stored.removedUsers !== undefined && { [REMOVED_USERS_FILE]: stableJson(stored.removedUsers) }),
  };
  return manifest(
    { kind: 'Secret', name: objectNames.issuers(name), namespace, labels, owner },
    { type: 'Opaque', data: secretData(files) },
  );
}

/** A missing or damaged Secret reads as empty. */
export function storedIssuers(secret: Secret | undefined): StoredIssuers {
  const read = (key: string): unknown => parseJson(secretText(secret, key) ?? '');
  const issuers = issuersFileSchema.safeParse(read(ISSUERS_KEY)).data?.issuers;
  const fetches = z.array(fetchOutcome).safeParse(read(FETCHES_KEY)).data;
  const origins = issuerOriginsSchema.safeParse(read(ISSUER_ORIGINS_FILE)).data;
  const removedUsers = removedUsersSchema.nullable().safeParse(read(REMOVED_USERS_FILE)).data;
  return issuers && fetches ? { issuers, origins, fetches, removedUsers } : { issuers: [], fetches: [] };
}
