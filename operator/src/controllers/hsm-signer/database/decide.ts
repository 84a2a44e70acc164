/** Compares the database that the gateways find with the recorded one. See docs/adr/0062-a-signer-database-has-an-identity.md. */

import { isDeepStrictEqual } from 'node:util';
import type { HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { ABANDON_DATABASE, CLOSE_DATABASE, UNKNOWN_ID } from '@quorum-operator/common/api/signer-database.ts';
import type { DatabaseIdentity, ExpectedDatabase } from '@quorum-operator/common/contracts/signer-database.ts';
import { databaseNode } from '../../../domain/gateway/database-node.ts';
import { signerDatabase } from '../../../domain/gateway/signer.ts';
import type { SignerObservation } from '../observation.ts';
import { nextQuorum } from './quorum.ts';
import { type DatabaseRecord, knownRecord, nodeOf, type Place } from './record.ts';

type State = NonNullable<HsmSignerStatus['database']>['state'];

export interface DatabaseDecision {
  readonly record: DatabaseRecord;
  /** Content of database.json. */
  readonly expected: ExpectedDatabase;
  /** The place that the spec names. Undefined for an embedded database without a node. */
  readonly place: Place | undefined;
  /** The recorded place, if the spec names another one. */
  readonly movedFrom: Place | undefined;
  readonly state: State;
  /** Whether the database in the spec has data, but not the signer's. */
  readonly isForeign: boolean;
}

interface Report {
  readonly identity: DatabaseIdentity;
  readonly place: Place;
  /** False for a gateway that still runs with an earlier spec. */
  readonly isCurrent: boolean;
  readonly uncompared: boolean;
}

export function decideDatabase(observation: SignerObservation): DatabaseDecision {
  const { metadata, spec } = observation.signer;
  const known = knownRecord(observation);
  const place = declaredPlace(observation, known);
  const reports = reportsOf(observation, place);
  const identity = nextRecord(known, reports, metadata.annotations?.[ABANDON_DATABASE]);
  const quorum = nextQuorum(observation, identity.id);
  const record = { ...identity, ...(quorum && { quorum }) };
  const closed = record.id !== undefined && metadata.annotations?.[CLOSE_DATABASE] === record.id;
  const movedFrom = place && !isDeepStrictEqual(record.place, place) ? record.place : undefined;
  const { restore } = spec.database;
  const create = record.create === true && restore === undefined;
  const isForeign = reports.some(({ identity, isCurrent }) => isCurrent && identity.state === 'foreign');
  // The former database may have newer data than any backup, unless it is closed or the user accepts one by name.
  const mayLoad = restore !== undefined && (movedFrom === undefined || closed || restore.backup !== undefined);
  const loads = mayLoad && !isForeign && !signsElsewhere(observation, record);
  const found = stateOf(observation, record, reports);
  const state = found !== 'Missing' ? found : create ? undefined : loads ? 'Loading' : found;
  return { record, expected: { id: record.id, create, closed, quorum }, place, movedFrom, state, isForeign };
}

function declaredPlace({ signer, nodes = [] }: SignerObservation, known: DatabaseRecord): Place | undefined {
  const database = signerDatabase(signer);
  if (database.kind === 'postgres') return { host: database.host, port: database.port, name: database.database };
  const node = databaseNode(nodes, nodeOf(known.place) ?? signer.status?.database?.node);
  return node === undefined ? undefined : { node };
}

function reportsOf({ gateways = [] }: SignerObservation, declared: Place | undefined): Report[] {
  return gateways.flatMap(({ node, signing }) => {
    const { identity, database, uncompared = false } = signing ?? {};
    if (!identity || !database) return [];
    const place =
      database.kind === 'embedded' ? { node } : { host: database.host, port: database.port!, name: database.name! };
    return [{ identity, place, uncompared, isCurrent: isDeepStrictEqual(place, declared) }];
  });
}

const isAccepted = (
  identity: DatabaseIdentity,
): identity is Extract<DatabaseIdentity, { state: 'serving' | 'closed' }> =>
  identity.state === 'serving' || identity.state === 'closed';

/** Follows the database to a new identity or place, as the gateways that use it report them. */
function nextRecord(known: DatabaseRecord, reports: readonly Report[], abandoned: string | undefined): DatabaseRecord {
  const isAbandoned = (id: string | undefined): boolean => abandoned === (id ?? UNKNOWN_ID);
  const current = reports.filter(({ isCurrent }) => isCurrent);
  for (const { identity, place, isCurrent } of [...current, ...reports]) {
    if (!isAccepted(identity)) continue;
    const { id, replaces } = identity;
    const isFirst = known.id === undefined && (isCurrent || (known.place === undefined && !isAbandoned(id)));
    if (isFirst || (isCurrent && known.id === replaces)) return { id, place };
    if (id === known.id && (isCurrent || known.place === undefined)) return { id, place };
  }
  return current.length > 0 && isAbandoned(known.id) ? { create: true } : known;
}

/** Whether a gateway can still write to the recorded database. A gateway whose status is unreadable may. */
function signsElsewhere({ gateways = [] }: SignerObservation, { id }: DatabaseRecord): boolean {
  return gateways.some(
    ({ signing, unreadable }) => unreadable || (signing?.identity?.state === 'serving' && signing.identity.id === id),
  );
}

function stateOf({ signer, nodes = [] }: SignerObservation, { id }: DatabaseRecord, reports: readonly Report[]): State {
  const own = reports.filter(({ identity }) => isAccepted(identity) && identity.id === id);
  if (reports.some(({ isCurrent }) => isCurrent) && !own.some(({ isCurrent }) => isCurrent)) return 'Missing';
  if (own.some(({ uncompared }) => uncompared)) return 'Comparing';
  if (own.length > 0) return own.every(({ identity }) => identity.state === 'closed') ? 'Closed' : 'Serving';
  if (signer.spec.placement === 'Sidecar' && nodes.length === 0) return undefined;
  // The gateways are restarting.
  const before = signer.status?.database?.state;
  return before === 'Loading' ? 'Missing' : before;
}
