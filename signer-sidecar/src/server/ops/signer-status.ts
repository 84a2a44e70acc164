import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { SeparationObservation, SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { ReplicationWatch } from '../../features/database/replication.ts';

/** Returns the keys that the token last listed. Empty before the first login. */
export function reportedKeys(hsm: Pick<HsmClient, 'keys' | 'observedKeys'>): SignerStatus['keys'] {
  return (hsm.observedKeys?.() ?? hsm.keys()).map(({ id, address, attributes }) => ({
    id,
    address: address.toLowerCase(),
    attributes,
  }));
}

/** Sources of the facts that the operator's checklist needs in addition to the signer's own state. */
export interface Observed {
  readonly hsm: Pick<HsmClient, 'keys' | 'observedKeys' | 'keyTest'>;
  /** The database configuration that this process uses. */
  readonly database: DatabaseConfig;
  /** Absent until the database has been read. */
  readonly identity?: SignerStatus['identity'] | undefined;
  readonly isUncompared?: boolean;
  /** Absent for an embedded database. */
  readonly replication?: ReplicationWatch | undefined;
  /** Absent if there is no service token. */
  readonly separation?: SeparationObservation | undefined;
}

export function withObserved(
  status: Omit<SignerStatus, 'keys' | 'database'>,
  { hsm, database, identity, isUncompared, replication, separation }: Observed,
): SignerStatus {
  const replicationStatus = replication?.latest();
  const accounts = status.accounts.map((account) => {
    const test = hsm.keyTest?.(account.keyId);
    if (test?.kind === 'fails') return { ...account, ready: false, problem: test.problem };
    return test?.kind === 'signs' && account.ready ? { ...account, verified: true } : account;
  });
  return {
    ...status,
    ready: status.ready && accounts.every(({ ready }) => ready),
    accounts,
    keys: reportedKeys(hsm),
    database:
      database.kind === 'postgres'
        ? { kind: 'postgres', host: database.host, port: database.port, name: database.database }
        : { kind: 'embedded' },
    ...(identity === undefined ? {} : { identity }),
    ...(isUncompared && { uncompared: true }),
    ...(replicationStatus === undefined ? {} : { replication: replicationStatus }),
    ...(separation === undefined ? {} : { separation }),
  };
}
