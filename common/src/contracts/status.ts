/**
 * Responses of the ops port (9443). The operator counts a pod whose response does not fit as not observed. A new field
 * is therefore optional while the previous release lacks it.
 */

import { z } from 'zod';
import { quorumObservationSchema } from './changes.ts';
import { dnsStatusSchema } from './dns.ts';
import type { HsmKeyAttributes } from './hsm-keys.ts';
import { permissioningStatusSchema } from './permissioning.ts';
import { databaseIdentitySchema, fenceSchema } from './signer-database.ts';

/** Replicas of the signer's Postgres. */
const replicationObservationSchema = z.object({
  /** RFC 3339. */
  time: z.string(),
  /** Number of connected replicas, in any state. */
  connected: z.number(),
  /** Number of streaming replicas. Also 0 if the gateway's database user lacks `pg_monitor`. */
  following: z.number(),
  /** Replay lag of the most up-to-date replica. */
  lagBytes: z.number().optional(),
});
export type ReplicationObservation = z.output<typeof replicationObservationSchema>;

/** Read from the database every few seconds. `frozen` is absent before the first read. */
const controlsObservationSchema = z.object({
  /** `since` is in RFC 3339. */
  frozen: z.array(z.object({ address: z.string(), since: z.string() })).optional(),
});
export type ControlsObservation = z.output<typeof controlsObservationSchema>;

const policyFileStatusSchema = z.object({
  /** Hash of the policies in force, without the organization's own payees. Absent until any are loaded. */
  hash: z.string().optional(),
  count: z.number(),
  /** Load time, RFC 3339. */
  loadedAt: z.string().optional(),
  error: z.string().optional(),
  /** Active accounts that the policies in force close by not naming them. */
  closedAccounts: z.array(z.string()).optional(),
  /** The first names in `spec.payees` that conflict with the organization's own payees. */
  conflictingPayees: z.array(z.string()).optional(),
});
export type PolicyFileStatus = z.output<typeof policyFileStatusSchema>;

/** Whether the service login can sign for accounts. `shared` names the accounts that it signed for. */
const separationObservationSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('separate') }),
  z.object({ state: z.literal('shared'), accounts: z.array(z.string()) }),
  z.object({ state: z.literal('unchecked'), problem: z.string() }),
]);
export type SeparationObservation = z.output<typeof separationObservationSchema>;

const keyAttributesSchema = z.object({
  sensitive: z.boolean(),
  extractable: z.boolean(),
  alwaysSensitive: z.boolean(),
  neverExtractable: z.boolean(),
  local: z.boolean(),
  sign: z.boolean(),
  derive: z.boolean(),
  modifiable: z.boolean(),
  signOnly: z.boolean().optional(),
}) satisfies z.ZodType<HsmKeyAttributes>;

const signerStatusSchema = z.object({
  /** Whether the HSM and the database are reachable, so that a user with an open session can sign. */
  ready: z.boolean(),
  hsmReady: z.boolean(),
  /** Whether a session is open at this gateway and the token is logged in. */
  loggedIn: z.boolean(),
  databaseReady: z.boolean(),
  /** Null while the database is unavailable. */
  quorum: quorumObservationSchema.nullable(),
  accounts: z.array(
    z.object({
      name: z.string(),
      address: z.string(),
      keyId: z.string(),
      succeeds: z.string().optional(),
      ready: z.boolean(),
      /** Whether the key passed a test signature at the last login. Absent before a login. */
      verified: z.boolean().optional(),
      problem: z.string().optional(),
    }),
  ),
  /** Retired accounts, whose keys are still in the token. Absent if there are none. */
  retired: z.array(z.object({ name: z.string(), address: z.string(), keyId: z.string() })).optional(),
  /**
   * Keys of the account token, refreshed every 30 s while a user is logged in at this gateway. Empty before the first
   * login.
   */
  keys: z.array(z.object({ id: z.string(), address: z.string(), attributes: keyAttributesSchema })),
  /** The database that the running process uses. */
  database: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('embedded') }),
    z.object({
      kind: z.literal('postgres'),
      host: z.string(),
      port: z.number(),
      name: z.string(),
    }),
  ]),
  /** Absent until the gateway has read the database. */
  identity: databaseIdentitySchema.optional(),
  fence: fenceSchema.optional(),
  /** Set while a serving database signs nothing, because it has yet to be compared with the chain. */
  uncompared: z.literal(true).optional(),
  /** Absent for an embedded database, or if there is no recent observation. */
  replication: replicationObservationSchema.optional(),
  /** Absent without a service token. */
  separation: separationObservationSchema.optional(),
  /** Absent if no policy file is configured. */
  policies: policyFileStatusSchema.optional(),
  controls: controlsObservationSchema,
  /** Accounts with a transaction that has waited for three minutes, and their lowest unmined nonce. */
  stuck: z
    .array(
      z.object({
        address: z.string(),
        nonce: z.number(),
        /** Set if the node has the transaction, and validators seal blocks with room without it. */
        isStranded: z.literal(true).optional(),
      }),
    )
    .optional(),
  /** The most recent error, without secrets. */
  lastError: z.string().optional(),
});
export type SignerStatus = z.output<typeof signerStatusSchema>;

/** The part of the status that the signer knows by itself. The gateway adds the rest. */
export type SignerState = Omit<SignerStatus, 'quorum' | 'keys' | 'database' | 'controls'>;

/**
 * Response of `GET /status`: a node's state as observed by its gateway, at most two seconds old. While geth is
 * unreachable, the fields that need it are absent and `upstreamError` gives the reason.
 */
export const nodeStatusSchema = z.object({
  /** Time of the observation, RFC 3339. */
  time: z.string(),
  reachable: z.boolean(),
  upstreamError: z.string().optional(),
  blockNumber: z.number().optional(),
  /** Time of the last block, in Unix seconds. */
  blockTime: z.number().optional(),
  blockHash: z.string().optional(),
  /** Whether geth can read the public and private state of its last block. */
  headState: z.boolean().optional(),
  peers: z.number().optional(),
  /** Node ids of the connected peers: 128 hex digits, no 0x (from their enode URLs). */
  peerIds: z.array(z.string()).optional(),
  /** Validators at the last block, lower case addresses. Absent when the node has no istanbul API. */
  validators: z.array(z.string()).optional(),
  isValidator: z.boolean().optional(),
  /** The node's own address (from its node key), lower case. */
  address: z.string().optional(),
  /** The node's own public key: 128 hex digits, no 0x. */
  enodeId: z.string().optional(),
  clientVersion: z.string().optional(),
  chainId: z.number().optional(),
  syncing: z.boolean().optional(),
  /** Whether peers have offered newer blocks but geth has imported none for 30 seconds. */
  syncStalled: z.boolean().optional(),
  /** Seconds since geth last advanced in opening its database or in catching up. Absent if it has done neither. */
  secondsSinceProgress: z.number().optional(),
  genesisHash: z.string().optional(),
  /** `chain.configHash` from this gateway's configuration. */
  configHash: z.string().optional(),
  /** Blocks sealed by each validator in the last `sealersWindow` blocks, lower case addresses (istanbul_status). */
  sealers: z.record(z.string(), z.number()).optional(),
  sealersWindow: z.number().optional(),
  signer: signerStatusSchema.optional(),
  /** Absent before the first check. */
  dns: dnsStatusSchema.optional(),
  /** Absent unless the gateway's configuration has `permissioning`. */
  permissioning: permissioningStatusSchema.optional(),
});
export type NodeStatus = z.output<typeof nodeStatusSchema>;

/** Response to `POST /consensus`, whose body is one call from CONSENSUS_METHODS: `{ method, params }`. */
export const consensusResponseSchema = z.union([
  z.object({ error: z.object({ code: z.number(), message: z.string(), data: z.unknown().optional() }) }),
  z.object({ result: z.unknown() }),
]);
export type ConsensusResponse = z.output<typeof consensusResponseSchema>;

/** The only methods that the ops port forwards to geth. */
export const CONSENSUS_METHODS = [
  'admin_addPeer',
  'admin_nodeInfo',
  'admin_peers',
  'admin_removePeer',
  'eth_blockNumber',
  'eth_getBlockByNumber',
  'istanbul_candidates',
  'istanbul_discard',
  'istanbul_getSignersFromBlock',
  'istanbul_getSnapshot',
  'istanbul_getValidators',
  'istanbul_isValidator',
  'istanbul_nodeAddress',
  'istanbul_propose',
  'istanbul_status',
  'net_peerCount',
] as const;
export type ConsensusMethod = (typeof CONSENSUS_METHODS)[number];
