/**
 * The identity and the place of a signer's database, kept outside the database. The record is an annotation of the token
 * Secret, so it is retained, backed up, restored and deleted together with the keys.
 */

import { parseJson } from '@quorum-operator/common/base/json.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import { quorumRecord } from '@quorum-operator/common/contracts/changes.ts';
import { z } from 'zod';
import { wasCreatedFor } from '../../../domain/retention/remnants.ts';
import type { SignerObservation } from '../observation.ts';

export const DATABASE_ANNOTATION = `${GROUP}/database`;

const placeSchema = z.union([
  z.object({ node: z.string() }),
  z.object({ host: z.string(), port: z.number(), name: z.string() }),
]);

/** `inherited` marks the quorum of another HsmSigner on the token, which has not accepted this one. */
const recordedQuorum = quorumRecord.extend({ inherited: z.literal(true).optional() });
export type RecordedQuorum = z.output<typeof recordedQuorum>;

/** Reads the administrator quorum in the annotation or in database.json. */
export const quorumIn = (text: string | undefined): RecordedQuorum | undefined =>
  z.object({ quorum: recordedQuorum }).safeParse(parseJson(text ?? '')).data?.quorum;

const recordSchema = z.object({
  quorum: recordedQuorum.optional(),
  id: z.string().optional(),
  /** Where a gateway last found the database. */
  place: placeSchema.optional(),
  /** Set while the signer has no database, so that a gateway may create one. */
  create: z.literal(true).optional(),
});

/** The QuorumNode of an embedded database, or a database on a Postgres server. */
export type Place = z.output<typeof placeSchema>;
export type DatabaseRecord = z.output<typeof recordSchema>;

export const nodeOf = (place: Place | undefined): string | undefined =>
  place && 'node' in place ? place.node : undefined;

export function describePlace(place: Place): string {
  return 'node' in place
    ? `claim ${place.node}-signer-database of QuorumNode ${place.node}`
    : `database ${place.name} on ${place.host}:${place.port}`;
}

/** Undefined if the annotation is missing or damaged. */
export function storedRecord({ tokenSecret }: SignerObservation): DatabaseRecord | undefined {
  return recordSchema.safeParse(parseJson(tokenSecret?.metadata.annotations?.[DATABASE_ANNOTATION] ?? '')).data;
}

export function knownRecord(observation: SignerObservation): DatabaseRecord {
  const stored = storedRecord(observation);
  const id = observation.signer.status?.database?.id;
  // The Secret may have been restored from before a move, while the signer kept running.
  if (id !== undefined && id !== stored?.id) return { id };
  return stored ?? firstRecord(observation);
}

/** Decides whether a signer without a record has had a database. If so, it adopts the one that its gateways find. */
function firstRecord(observation: SignerObservation): DatabaseRecord {
  const { signer, tokenSecret, job } = observation;
  const { token, policies, accounts, database } = signer.status ?? {};
  if (token === undefined) {
    const isInherited = job === undefined && tokenSecret && wasCreatedFor(signer, 'signer-token', tokenSecret);
    return isInherited ? {} : { create: true };
  }
  const node = nodeWithOldestClaim(observation);
  if (!node && !policies?.doors?.length && !accounts?.some(({ verified }) => verified)) return { create: true };
  const place = placeSchema.safeParse(database?.kind === 'Embedded' ? { node } : database).data;
  return place ? { place } : {};
}

/** A node that got `signerRef` later may have opened a second database. */
function nodeWithOldestClaim({ nodes = [], retained }: SignerObservation): string | undefined {
  return (retained?.claims ?? [])
    .toSorted((one, other) =>
      (one.metadata.creationTimestamp ?? '').localeCompare(other.metadata.creationTimestamp ?? ''),
    )
    .flatMap(({ metadata }) => nodes.filter((node) => metadata.name === `${node}-signer-database`))[0];
}
