/** Contract by which a gateway distinguishes the signer's database from any other. See docs/adr/0062-a-signer-database-has-an-identity.md. */
import { z } from 'zod';
import { quorumRecord } from './changes.ts';

/** File beside policies.json. */
export const DATABASE_FILE = 'database.json';

export const expectedDatabaseSchema = z.object({
  /** Absent until a gateway has reported the identity. */
  id: z.string().min(1).optional(),
  /** Whether a gateway may initialize an empty database. True only for a new signer, or after a fresh start. */
  create: z.boolean(),
  /** Whether the database must accept no more writes, so that its next backup is complete. */
  closed: z.boolean(),
  /** Applies to whichever database the gateway finds. */
  quorum: quorumRecord.optional(),
  /** The QuorumNodes whose gateways sign with the database. */
  nodes: z.array(z.string()).readonly().optional(),
});

export type ExpectedDatabase = z.output<typeof expectedDatabaseSchema>;

/** The database that a gateway is connected to. The gateway signs only in state `serving`. */
export const databaseIdentitySchema = z.discriminatedUnion('state', [
  /** The database has no schema, and the gateway may not create one. It accepts a dump. */
  z.object({ state: z.literal('empty') }),
  /** The database is not the expected one. `id` is absent if it has no identity. */
  z.object({ state: z.literal('foreign'), id: z.string().optional() }),
  z.object({
    state: z.enum(['serving', 'closed']),
    id: z.string(),
    /** Set on a database that was loaded from a dump: the id that was expected when a gateway accepted it. */
    replaces: z.string().optional(),
  }),
]);
export type DatabaseIdentity = z.output<typeof databaseIdentitySchema>;

/** The gateway may write to its database unless `version` is below `minWriter`. Both are numbers of migrations. */
export const fenceSchema = z.object({
  version: z.number(),
  /** Absent until the gateway uses the signer's database. */
  minWriter: z.number().optional(),
});
export type Fence = z.output<typeof fenceSchema>;

/** Ops port route. A PUT loads the dump in its body into an empty database. Only a backup certificate may call it. */
export const LOAD_DATABASE_PATH = '/database';
