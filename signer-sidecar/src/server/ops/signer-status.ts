import type { DatabaseConfig } from '@quorum-operator/common/contracts/door-config.ts';
import type { SeparationSeen, SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { ReplicationWatch } from './replication.ts';

/** What the token has told of its keys last; nothing before the first login. */
export function keysTold(hsm: Pick<HsmClient, 'keys' | 'seenKeys'>): NonNullable<SignerStatus['keys']> {
  return (hsm.seenKeys?.() ?? hsm.keys()).map(({ id, address, attributes }) => ({
    id,
    address: address.toLowerCase(),
    attributes,
  }));
}

/** What the operator's checklist rests on, beside the signer's own state. */
export interface Observed {
  readonly hsm: Pick<HsmClient, 'keys' | 'seenKeys' | 'keyTest'>;
  /** What this process works with. */
  readonly database: DatabaseConfig;
  /** Absent: an embedded database. */
  readonly replication?: ReplicationWatch | undefined;
  /** Absent: there is no service token. */
  readonly separation?: SeparationSeen | undefined;
}

/** The signer's state with what HSM and database say of themselves. */
export function withObserved(status: SignerStatus, { hsm, database, replication, separation }: Observed): SignerStatus {
  const seen = replication?.latest();
  const accounts = status.accounts.map((account) => {
    const test = hsm.keyTest?.(account.keyId);
    if (test?.kind === 'fails') return { ...account, ready: false, problem: test.problem };
    return test?.kind === 'signs' && account.ready ? { ...account, verified: true } : account;
  });
  return {
    ...status,
    ready: status.ready && accounts.every(({ ready }) => ready),
    accounts,
    keys: keysTold(hsm),
    database: database.kind === 'postgres' ? { kind: 'postgres', host: database.host } : { kind: 'embedded' },
    ...(seen === undefined ? {} : { replication: seen }),
    ...(separation === undefined ? {} : { separation }),
  };
}
