/** Decides whether the administrator quorum applies, from the database's record of it and the operator's. */
import type { QuorumRecord } from '@quorum-operator/common/contracts/changes.ts';

export interface StoredQuorum {
  readonly record: QuorumRecord;
  /** The database's identity when the row was written. A loaded backup has another one. */
  readonly database: string;
  /** The HsmSigners that may sign with this database. */
  readonly signers: readonly string[];
}

export interface QuorumStatus {
  /** `unaccepted`: the quorum is on, and nothing is signed until it accepts this database for this signer. */
  readonly kind: 'off' | 'on' | 'unaccepted';
  /** The record in force, with the highest revision that is known. */
  readonly record: QuorumRecord;
}

const NEVER_ON: QuorumRecord = { id: '', required: 0, revision: 0, version: '', administrators: [] };

export function quorumStatusOf(
  stored: StoredQuorum | undefined,
  here: { readonly database: string; readonly signer: string },
  outside: QuorumRecord = NEVER_ON,
): QuorumStatus {
  const inside = stored?.record ?? NEVER_ON;
  const isLatest = outside === NEVER_ON || (inside.id === outside.id && inside.revision >= outside.revision);
  if (isLatest && stored?.database === here.database && stored.signers.includes(here.signer))
    return { kind: inside.required > 0 ? 'on' : 'off', record: inside };
  const [newer, older] = isLatest ? [inside, outside] : [outside, inside];
  const record = { ...(newer.required > 0 ? newer : older), id: newer.id, revision: newer.revision };
  return { kind: record.required > 0 ? 'unaccepted' : 'off', record };
}
