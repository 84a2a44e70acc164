import { DATABASE_LOADED } from '@quorum-operator/common/api/backup.ts';
import type { HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { ABANDON_DATABASE, CLOSE_DATABASE, UNKNOWN_ID } from '@quorum-operator/common/api/signer-database.ts';
import { reasons } from '../../../domain/reasons/hsm-signer.ts';
import { podIsReady } from '../../../domain/workload/pod-status/pod.ts';
import { getCondition, type Verdict } from '../../../runtime/conditions.ts';
import type { SignerObservation } from '../observation.ts';
import { type DatabaseDecision, decideDatabase } from './decide.ts';
import { fenceStatus } from './fence.ts';
import { describePlace } from './record.ts';

const MOVE = 'docs/database.md#move-the-database';

export function databaseStatus(observation: SignerObservation): HsmSignerStatus['database'] {
  const { signer, postgres } = observation;
  const { record, place, movedFrom, state } = decideDatabase(observation);
  return {
    kind: signer.spec.database.postgres ? 'Postgres' : postgres ? 'Provision' : 'Embedded',
    ...place,
    ...(postgres && { ready: postgres.pod !== undefined && podIsReady(postgres.pod) }),
    ...(record.id && { id: record.id }),
    ...(state && { state }),
    ...fenceStatus(observation),
    ...(movedFrom && { movedFrom: describePlace(movedFrom) }),
  };
}

/** Undefined while the gateways use the signer's database. */
export function identityVerdict(observation: SignerObservation): Verdict | undefined {
  const decision = decideDatabase(observation);
  if (decision.state === 'Missing') {
    return { kind: 'stalled', reason: reasons.DatabaseMissing, message: missingMessage(decision) };
  }
  if (decision.state === 'Loading') {
    return { kind: 'progressing', reason: reasons.DatabaseLoading, message: loadingMessage(observation) };
  }
  if (decision.state === 'Comparing') {
    const message =
      'The restored database signs nothing until it has been compared with the chain. The comparison waits for a new block.';
    return { kind: 'progressing', reason: reasons.DatabaseLoading, message };
  }
  if (decision.state !== 'Closed') return undefined;
  const message = `The database is closed for a move, and nothing is signed. Take a backup, then change the spec (${MOVE}). To cancel the move, remove the annotation ${CLOSE_DATABASE}.`;
  return { kind: 'progressing', reason: reasons.DatabaseClosed, message };
}

function missingMessage({ record, place, movedFrom, isForeign }: DatabaseDecision): string {
  const found = `${place ? describePlace(place) : 'the database'} ${isForeign ? "has other data than this signer's" : 'is empty'}`;
  const restore = `${isForeign ? 'name an empty database and ' : ''}load a backup with spec.database.restore`;
  const advice = movedFrom
    ? `Its users, payments and freezes are in ${describePlace(movedFrom)}. Undo the change of spec.database or signerRef. To move the data, then follow ${MOVE}. If the data is lost, ${restore}, and set its field backup.`
    : `This signer had a database before. Bring that database back, or ${restore}.`;
  return `Gateways do not sign with the database in the spec, because ${found}. ${advice} To give up the data, so that paid references can be paid again, annotate this HsmSigner with ${ABANDON_DATABASE}=${record.id ?? UNKNOWN_ID}.`;
}

function loadingMessage({ signer, restoreSource }: SignerObservation): string {
  const name = signer.spec.database.restore?.backupRef.name;
  if (!restoreSource)
    return `The database is empty, and QuorumBackup ${name} does not exist. Create it, or correct spec.database.restore.backupRef.`;
  const loaded = getCondition(restoreSource.status?.conditions, DATABASE_LOADED);
  return `Waiting for QuorumBackup ${name} to load a backup into the empty database. ${loaded?.status === 'False' ? loaded.message : 'See its conditions.'}`;
}
