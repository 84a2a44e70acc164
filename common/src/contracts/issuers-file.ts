/** The issuers that a gateway trusts. The operator keeps them in a mounted Secret, and the gateway reloads them while it runs. */
import { hash } from 'node:crypto';
import { z } from 'zod';
import { tokenRuleFields } from '../api/token-rules.ts';

/** Environment variable with the file's path. */
export const ISSUERS_FILE_VARIABLE = 'ISSUERS_FILE';

/** One public key of an issuer (RFC 7517). Other members are passed through unchecked. */
const jsonWebKey = z.looseObject({
  kty: z.enum(['EC', 'RSA', 'OKP'], 'must be EC, RSA or OKP: symmetric keys (oct) are never accepted'),
  kid: z.string().optional(),
  alg: z.string().optional(),
});

export const trustedIssuer = z.strictObject({
  issuer: z.string().min(1),
  /** Value that a token's `aud` must contain, by default `quorum-operator:<consortium>:<organization>`. */
  audience: z.string().min(1),
  jwks: z.looseObject({ keys: z.array(jsonWebKey) }),
  ...tokenRuleFields,
});

const issuersFileEntrySchema = trustedIssuer.extend({
  /** Whether the operator fetches this issuer's keys, so that an unknown key may arrive within seconds. */
  fetched: z.boolean().optional(),
});

export const issuersFileSchema = z.strictObject({ issuers: z.array(issuersFileEntrySchema) });

export type IssuersFileEntry = z.output<typeof issuersFileEntrySchema>;

/** File beside the issuers file, which says where each issuer and its keys come from. */
export const ISSUER_ORIGINS_FILE = 'origins.json';

export const issuerOriginsSchema = z.array(
  z.object({
    issuer: z.string(),
    /** The QuorumNode that declares the issuer. Absent if the HsmSigner does. */
    node: z.string().optional(),
    /** Where the current keys were fetched, if they were. `sha256` covers the whole URL and the CA certificates. */
    keySource: z.object({ from: z.string(), sha256: z.string().optional() }).optional(),
  }),
);

export type IssuerOrigin = z.output<typeof issuerOriginsSchema>[number];
export type LoadedIssuer = IssuersFileEntry & IssuerOrigin;

/**
 * File beside the issuers file, with the disabled and deleted users of a signer that runs in its own pods. Its content is
 * `null` until the signer has reported them. A gateway that lacks the file and a signer has no such users.
 */
export const REMOVED_USERS_FILE = 'removed-users.json';

/** Each entry is a `userHash`. */
export const removedUsersSchema = z.object({ disabled: z.array(z.string()), deleted: z.array(z.string()) });
export type RemovedUsers = z.output<typeof removedUsersSchema>;

/** A short name for a user, which does not show who the user is. */
export const userHash = ({ issuer, subject }: { issuer: string; subject: string }): string =>
  hash('sha256', JSON.stringify([issuer, subject]), 'base64url').slice(0, 16);

export const issuersVersion = (text: string): string => hash('sha256', text).slice(0, 16);

/** `GET /issuers` on the ops port. */
export const issuersStatusSchema = z.object({
  /** `issuersVersion` of the file that was read last. Absent until the file exists. */
  version: z.string().optional(),
  /** Issuers with an unknown `kid` in a recent token. */
  wanted: z.array(z.string()),
  /** The issuers in force, if the administrator quorum has not confirmed those of the file. */
  enforced: z.array(issuersFileEntrySchema.strip()).readonly().optional(),
  /** From a gateway with a signer, if it has just read them from the database. */
  removedUsers: removedUsersSchema.optional(),
  /** From a gateway without a signer: `issuersVersion` of its REMOVED_USERS_FILE, or of an empty text. */
  removedUsersVersion: z.string().optional(),
});
export type IssuersStatus = z.output<typeof issuersStatusSchema>;
