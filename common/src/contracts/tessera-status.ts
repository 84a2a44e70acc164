import { z } from 'zod';
import { dnsStatusSchema } from './dns.ts';
import { jvmFactsSchema } from './jvm.ts';
import { databaseIdentitySchema } from './signer-database.ts';

const databaseStateSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('reachable') }),
  z.object({ state: z.literal('unreachable'), message: z.string() }),
  /** The database can be read but not written, usually because its disk is full. */
  z.object({ state: z.literal('readOnly'), message: z.string() }),
  /** Tessera did not respond, or its response was not recognized. */
  z.object({ state: z.literal('unknown'), message: z.string() }),
]);
export type DatabaseState = z.output<typeof databaseStateSchema>;

const certificateFactsSchema = z.object({
  /** RFC 3339. */
  notAfter: z.string(),
  /** SHA-256 of the DER encoding, hex. */
  sha256: z.string(),
});
export type CertificateFacts = z.output<typeof certificateFactsSchema>;

const namedPeerSchema = z.object({
  name: z.string(),
  url: z.string(),
});
export type NamedPeer = z.output<typeof namedPeerSchema>;

/** State of a peer Tessera. `reachable` means that it responded over mutual TLS that both sides accepted. */
const peerStatusSchema = namedPeerSchema.extend({
  reachable: z.boolean(),
  error: z.string().optional(),
  /** Expiry of the peer's certificate, RFC 3339. */
  certificateExpiresAt: z.string().optional(),
});
export type PeerStatus = z.output<typeof peerStatusSchema>;

/** Response of the Tessera sidecar's `GET /status`. */
export const tesseraStatusSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  reachable: z.boolean(),
  version: z.string().optional(),
  /** Base64 public keys that this Tessera serves. */
  publicKeys: z.array(z.string()).readonly().optional(),
  /** Whether Tessera responds, has its keys, has been given its peers, and reaches its own database. */
  ready: z.boolean(),
  missingKeys: z.array(z.string()).readonly(),
  database: databaseStateSchema,
  /** `foreign` includes an empty database. Absent until Tessera has answered a lookup of the identity. */
  identity: databaseIdentitySchema.optional(),
  peers: z.array(peerStatusSchema).readonly(),
  /** `served` is the certificate that the P2P server presents. `file` is the one it would present after a restart. */
  certificate: z.object({ file: certificateFactsSchema, served: certificateFactsSchema.optional() }),
  jvm: jvmFactsSchema,
  /** Absent before the first check. */
  dns: dnsStatusSchema.optional(),
});
export type TesseraStatus = z.output<typeof tesseraStatusSchema>;
