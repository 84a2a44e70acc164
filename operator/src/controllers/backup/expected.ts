import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type { BackupObservation } from './observation.ts';
import { isTransitionGenesis } from './sources.ts';

type Expected = BackupConfig['expected'];

/** Returns the public keys, addresses and digests against which the restore test checks the archive. */
export function expectedOf(observation: BackupObservation): Expected {
  const { nodes, leaving = [], tesseras, signers, sources, consortium, backup } = observation;
  const has = (name: string | undefined) => sources.some((source) => source.kind === 'Secret' && source.name === name);
  return {
    nodeKeys: [...nodes, ...leaving]
      .map(({ metadata, status }) => ({
        secret: objectNames.nodeKey(metadata.name),
        ...(status?.address ? { address: status.address } : {}),
        ...enodeId(status?.enode),
      }))
      .filter(({ secret }) => has(secret)),
    tesseraKeys: tesseras
      .flatMap(({ status }) => status?.keys ?? [])
      .flatMap(({ secretName, publicKey }) =>
        secretName && has(secretName) ? [{ secret: secretName, publicKey }] : [],
      ),
    genesis: sources.flatMap(({ kind, name }) => {
      const sha256 = kind === 'ConfigMap' && genesisDigest(backup.spec.consortiumRef.name, name, consortium);
      return sha256 ? [{ configMap: name, sha256 }] : [];
    }),
    tokens: signers
      .map(({ metadata, status }) => ({
        secret: objectNames.token(metadata.name),
        addresses: (status?.accounts ?? []).map(({ address }) => address),
      }))
      .filter(({ secret }) => has(secret)),
  };
}

function enodeId(enode: string | undefined): { enodeId?: string } {
  const id = /^enode:\/\/([0-9a-f]{128})@/.exec(enode ?? '')?.[1];
  return id ? { enodeId: id } : {};
}

/**
 * Returns the expected digest of a genesis ConfigMap. The initial genesis has its digest in the Consortium's status. A
 * genesis created by a transition has a digest prefix in its name.
 */
function genesisDigest(
  consortiumName: string,
  name: string,
  consortium: BackupObservation['consortium'],
): string | undefined {
  if (name === objectNames.genesis(consortiumName)) return consortium?.status?.genesis?.sha256;
  return isTransitionGenesis(consortiumName, name) ? name.slice(name.lastIndexOf('-') + 1) : undefined;
}
