import { z } from 'zod';
import { GROUP } from '../base/names.ts';
import { image, integer, listAtomic, postgres, rules, text } from './common.ts';
import { databaseRestore } from './database-restore.ts';
import { storage } from './storage.ts';

/** HsmSigner annotation that stops all writes to the database before a move. Its value is the database's id. */
export const CLOSE_DATABASE = `${GROUP}/close-database`;
/** HsmSigner or TesseraNode annotation that gives up the database and accepts the one in the spec. Its value is the database's id. */
export const ABANDON_DATABASE = `${GROUP}/abandon-database`;
/** Value of ABANDON_DATABASE for a database whose identity is not on record. */
export const UNKNOWN_ID = 'unknown';

const restore = databaseRestore.describe(
  'Loads a backup into the database if it is empty. A database that has data is never overwritten. A move takes the newest backup only if it was taken after the database was closed.',
);

export const signerDatabase = rules(
  z.strictObject({
    provision: z
      .strictObject({
        image: image.optional().describe('Postgres image. Defaults to the Helm value images.postgres.'),
        storage: storage('5Gi'),
      })
      .optional()
      .describe('A Postgres server that the operator runs. Development only.'),
    postgres: postgres.optional().describe('An existing Postgres server. Connections use TLS with verify-full.'),
    // `kubectl apply` does not remove this default when a manifest adds another database.
    embedded: z
      .strictObject({})
      .optional()
      .describe(
        "An embedded Postgres on the node's volume, for a signer that only one node uses. This is the default, and is ignored if `provision` or `postgres` is set.",
      ),
    restore: restore.optional(),
  }),
  {
    rule: '!has(self.provision) || !has(self.postgres)',
    message: 'must not have both provision and postgres',
    check: (self) => self.provision === undefined || self.postgres === undefined,
  },
)
  .default({ embedded: {} })
  .describe('Database for users, nonces and the audit log. All nodes that use this signer share it.');

export function isEmbedded({ provision, postgres }: z.output<typeof signerDatabase>): boolean {
  return provision === undefined && postgres === undefined;
}

export const signerDatabaseStatus = z
  .object({
    kind: z.enum(['Provision', 'Postgres', 'Embedded']).describe('Type of the database.'),
    host: text(253).optional().describe('Host name of the server.'),
    port: integer(1, 65535).optional().describe('TCP port of the server.'),
    name: text(63).optional().describe('Name of the database.'),
    node: text(63).optional().describe('The QuorumNode that runs the embedded database.'),
    ready: z.boolean().optional().describe('Whether the server is ready, if the operator runs it.'),
    id: text(64).optional().describe("Identity of the signer's database. Gateways sign with no other."),
    state: z
      .enum(['Serving', 'Closed', 'Missing', 'Loading', 'Comparing'])
      .optional()
      .describe(
        "What the gateways find: the signer's database (Serving or Closed), another or an empty one (Missing), an empty one that waits for `spec.database.restore` (Loading), or a restored one that waits for a comparison with the chain (Comparing).",
      ),
    minWriter: integer(0, 9999)
      .optional()
      .describe('The migration that a gateway must have to write to the database, and so to sign.'),
    outdatedPods: listAtomic(z.array(text(253)).max(16))
      .optional()
      .describe('The pods whose gateways lack that migration. They only serve reads.'),
    movedFrom: text(512).optional().describe("Where the signer's data is, if the spec names another place."),
  })
  .optional()
  .describe('The database that the spec names.');
