/** Keeps the administrator quorum outside the database, and reports what waits for it. Neither affects `Ready`. */

import { quorumRecord } from '@quorum-operator/common/contracts/changes.ts';
import { reasons } from '../../../domain/reasons/hsm-signer.ts';
import type { NewCondition } from '../../../runtime/conditions.ts';
import type { SignerObservation } from '../observation.ts';
import { DATABASE_ANNOTATION, quorumIn, type RecordedQuorum } from './record.ts';

export const CHANGES_CONFIRMED = 'ChangesConfirmed';

const MAX_LISTED = 6;

function newest(records: readonly (RecordedQuorum | undefined)[]): RecordedQuorum | undefined {
  const known = records.filter((record) => record !== undefined);
  return known.filter(({ id }) => id === known[0]!.id).sort((one, other) => other.revision - one.revision)[0];
}

/**
 * Returns the latest record. Only a later revision from the signer's database replaces it, so no other database drops it.
 * @param databaseId the identity of the signer's database
 */
export function nextQuorum(observation: SignerObservation, databaseId: string | undefined): RecordedQuorum | undefined {
  const { tokenSecret, quorumCopies, gateways = [] } = observation;
  // The Secret may have been restored from an older backup.
  const stored = newest(
    [quorumCopies?.delivered, tokenSecret?.metadata.annotations?.[DATABASE_ANNOTATION]].map(quorumIn),
  );
  const others = stored === undefined || stored.inherited ? (quorumCopies?.ofToken ?? []) : [];
  const originals = others.flatMap((text) => quorumIn(text) ?? []).filter(({ inherited }) => !inherited);
  const ofToken = originals.find(({ required }) => required > 0) ?? originals[0];
  const reported = gateways.map(({ signing }) =>
    signing?.identity?.state === 'serving' && signing.identity.id === databaseId
      ? quorumRecord.safeParse(signing.quorum?.record).data
      : undefined,
  );
  return newest([stored, ofToken && { ...ofToken, inherited: true }, ...reported]);
}

/** Returns no condition while no gateway can read the database, so that the last one stays. */
export function quorumCondition(
  { signer, gateways = [] }: SignerObservation,
  required: number,
): Omit<NewCondition, 'observedGeneration'>[] {
  const type = CHANGES_CONFIRMED;
  const reports = gateways.flatMap(({ signing }) => signing?.quorum ?? []);
  const waiting = [...new Map(reports.flatMap((report) => report.waiting).map((each) => [each.id, each])).values()];
  const recovery = waiting.find(({ kind }) => kind === 'recovery');
  const review = `Run kubectl quorum signer changes --signer ${signer.metadata.name} -n ${signer.metadata.namespace}`;
  const unmet = (reason: string, message: string): ReturnType<typeof quorumCondition> => [
    { type, status: 'False', reason, message },
  ];
  if (recovery)
    return unmet(
      reasons.RecoveryRequested,
      `Unless an administrator vetoes it, recovery ${recovery.id} can turn off the administrator quorum from ${recovery.dueAt}. ${review}`,
    );
  if (reports.some(({ accepted }) => !accepted))
    return unmet(
      reasons.DatabaseNotAccepted,
      `Nothing is signed until ${required} administrators accept the database. ${review}`,
    );
  const listed = waiting.slice(0, MAX_LISTED).map(({ kind, id }) => `${kind} ${id}`);
  if (listed.length > 0)
    return unmet(
      reasons.ChangesPending,
      `Changes that wait for ${required} administrators: ${waiting.length} (${listed.join(', ')}). ${review}`,
    );
  const message = `The administrator quorum is ${required}, and no change waits.`;
  return reports.length === 0 ? [] : [{ type, status: 'True', reason: reasons.ChangesConfirmed, message }];
}
