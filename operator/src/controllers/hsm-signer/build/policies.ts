import { objectNames } from '@quorum-operator/common/base/names.ts';
import { DATABASE_FILE, type ExpectedDatabase } from '@quorum-operator/common/contracts/signer-database.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { MIN_GAS_PRICE_FILE } from '@quorum-operator/common/policies/document.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type SignerParent, signerChild } from '../parent.ts';

/** Mounted as a directory, so that gateways see changes without a restart. */
export function policiesConfigMap(
  parent: SignerParent,
  { [MIN_GAS_PRICE_FILE]: _, ...files }: Record<string, string>,
  database: ExpectedDatabase,
  minGasPrice?: string,
): ConfigMap {
  return manifest(
    { kind: 'ConfigMap', name: objectNames.policies(parent.name), ...signerChild(parent, 'signer-token') },
    {
      data: {
        ...files,
        [DATABASE_FILE]: JSON.stringify(database),
        ...(minGasPrice && { [MIN_GAS_PRICE_FILE]: minGasPrice }),
      },
    },
  );
}
