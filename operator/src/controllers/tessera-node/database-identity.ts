/** Compares the database that Tessera finds with the recorded one. See docs/adr/0062-a-signer-database-has-an-identity.md. */
import { ABANDON_DATABASE, UNKNOWN_ID } from '@quorum-operator/common/api/signer-database.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import {
  DATABASE_FILE,
  type ExpectedDatabase,
  expectedDatabaseSchema,
} from '@quorum-operator/common/contracts/signer-database.ts';
import { reasons } from '../../domain/reasons/tessera-node.ts';
import { isBeingRestored } from '../../domain/tessera/restore.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import { foundEmptyDatabase, sidecarReports } from './conditions.ts';
import type { TesseraObservation } from './observation.ts';

export interface IdentityDecision {
  /** Content of database.json. */
  readonly expected: ExpectedDatabase;
  /** Undefined while no pod reports its database. */
  readonly state: 'Serving' | 'Missing' | undefined;
}

const named = (id: string): ExpectedDatabase => ({ id, create: false, closed: false });
/** Without `create`, the next database that has tables is adopted. With it, an empty one is too. */
const unnamed = (create: boolean): ExpectedDatabase => ({ create, closed: false });

export function decideIdentity(observation: TesseraObservation): IdentityDecision {
  const known = knownDatabase(observation);
  const found = sidecarReports(observation).flatMap(({ status }) => status.identity ?? []);
  const served = found.flatMap((identity) => (identity.state === 'serving' ? identity.id : []));
  if (known.id === undefined && served[0] !== undefined) return { expected: named(served[0]), state: 'Serving' };
  const isMissing = found.some(({ state }) => state === 'foreign') || observation.pods.some(foundEmptyDatabase);
  if (known.create || !isMissing) return { expected: known, state: served.length > 0 ? 'Serving' : undefined };
  const isAbandoned = observation.tessera.metadata.annotations?.[ABANDON_DATABASE] === (known.id ?? UNKNOWN_ID);
  return isAbandoned && served.length === 0
    ? { expected: unnamed(true), state: undefined }
    : { expected: known, state: 'Missing' };
}

function knownDatabase({ tessera, databaseRecord, pendingLoad, statefulSet }: TesseraObservation): ExpectedDatabase {
  // A loaded backup may be older than the identity.
  if (isBeingRestored(tessera) && !pendingLoad && !statefulSet) return unnamed(false);
  const stored = expectedDatabaseSchema.safeParse(parseJson(databaseRecord?.stored?.data?.[DATABASE_FILE] ?? '')).data;
  const id = tessera.status?.database?.id;
  return stored ?? (id === undefined ? unnamed(databaseRecord?.hasRun === false) : named(id));
}

/** Undefined unless a pod finds an empty database or another one. */
export function identityVerdict(observation: TesseraObservation): Verdict | undefined {
  const { expected, state } = decideIdentity(observation);
  if (state !== 'Missing') return undefined;
  const { database } = observation;
  const place =
    database.kind === 'postgres' ? `database ${database.name} at ${database.host}` : 'the embedded database';
  const message = [
    `Tessera serves no node, because ${place} is empty${expected.id ? " or not this TesseraNode's" : ', although this TesseraNode has run before'}. geth would skip the private transactions whose payloads it lacks.`,
    'Undo the change of spec.database, bring the data back, or load a backup (docs/runbooks/DatabaseMissing.md).',
    `To give up those payloads and use this database, annotate this TesseraNode with ${ABANDON_DATABASE}=${expected.id ?? UNKNOWN_ID}.`,
  ].join(' ');
  return { kind: 'stalled', reason: reasons.DatabaseMissing, message };
}
