/** Response types of the ops port (9443). The operator's client imports them. */

import type { QuorumObservation } from './changes.ts';
import type { DnsStatus } from './dns.ts';
import type { HsmKeyAttributes } from './hsm-keys.ts';
import type { PermissioningStatus } from './permissioning.ts';
import type { DatabaseIdentity, Fence } from './signer-database.ts';

/** Replicas of the signer's Postgres. */
export interface ReplicationObservation {
  /** RFC 3339. */
  time: string;
  /** Number of connected replicas, in any state. */
  connected: number;
  /** Number of streaming replicas. Also 0 if the gateway's database user lacks `pg_monitor`. */
  following: number;
  /** Replay lag of the most up-to-date replica. */
  lagBytes?: number;
}

export interface SignerStatus {
  /** Whether the HSM and the database are reachable, so that a user with an open session can sign. */
  ready: boolean;
  hsmReady: boolean;
  /** Whether a session is open at this gateway and the token is logged in. */
  loggedIn: boolean;
  databaseReady: boolean;
  /** Null while the database is unavailable. */
  quorum?: QuorumObservation | null;
  accounts: {
    name: string;
    address: string;
    keyId: string;
    succeeds?: string;
    ready: boolean;
    /** Whether the key passed a test signature at the last login. Absent before a login. */
    verified?: boolean;
    problem?: string;
  }[];
  /** Retired accounts, whose keys are still in the token. Absent if there are none. */
  retired?: { name: string; address: string; keyId: string }[];
  /**
   * Keys of the account token, refreshed every 30 s while a user is logged in at this gateway. Empty before the first
   * login.
   */
  keys?: { id: string; address: string; attributes: HsmKeyAttributes }[];
  /** The database that the running process uses. */
  database?: { kind: 'embedded' } | { kind: 'postgres'; host: string; port?: number; name?: string };
  /** Absent until the gateway has read the database. */
  identity?: DatabaseIdentity;
  fence?: Fence | undefined;
  /** Set while a serving database signs nothing, because it has yet to be compared with the chain. */
  uncompared?: true;
  /** Absent for an embedded database, or if there is no recent observation. */
  replication?: ReplicationObservation;
  /** Absent without a service token. */
  separation?: SeparationObservation;
  /** Absent if no policy file is configured. */
  policies?: PolicyFileStatus;
  controls?: ControlsObservation;
  /** Accounts with a transaction that has waited for three minutes, and their lowest unmined nonce. */
  stuck?: {
    address: string;
    nonce: number;
    /** Set if the node has the transaction, and validators seal blocks with room without it. */
    isStranded?: true;
  }[];
  /** The most recent error, without secrets. */
  lastError?: string;
}

/**
 * Response of `GET /status`: a node's state as observed by its gateway, at most two seconds old. While geth is
 * unreachable, the fields that need it are absent and `upstreamError` gives the reason.
 */
export interface NodeStatus {
  /** Time of the observation, RFC 3339. */
  time: string;
  reachable: boolean;
  upstreamError?: string;
  blockNumber?: number;
  /** Time of the last block, in Unix seconds. */
  blockTime?: number;
  blockHash?: string;
  /** Whether geth can read the public and private state of its last block. */
  headState?: boolean;
  peers?: number;
  /** Node ids of the connected peers: 128 hex digits, no 0x (from their enode URLs). */
  peerIds?: string[];
  /** Validators at the last block, lower case addresses. Absent when the node has no istanbul API. */
  validators?: string[];
  isValidator?: boolean;
  /** The node's own address (from its node key), lower case. */
  address?: string;
  /** The node's own public key: 128 hex digits, no 0x. */
  enodeId?: string;
  clientVersion?: string;
  chainId?: number;
  syncing?: boolean;
  /** Whether peers have offered newer blocks but geth has imported none for 30 seconds. */
  syncStalled?: boolean;
  /** Seconds since geth last advanced in opening its database or in catching up. Absent if it has done neither. */
  secondsSinceProgress?: number;
  genesisHash?: string;
  /** `chain.configHash` from this gateway's configuration. */
  configHash?: string;
  /** Blocks sealed by each validator in the last `sealersWindow` blocks, lower case addresses (istanbul_status). */
  sealers?: Record<string, number>;
  sealersWindow?: number;
  signer?: SignerStatus;
  /** Absent before the first check. */
  dns?: DnsStatus;
  /** Absent unless the gateway's configuration has `permissioning`. */
  permissioning?: PermissioningStatus | undefined;
}

/** Response to `POST /consensus`, whose body is one call from CONSENSUS_METHODS: `{ method, params }`. */
export type ConsensusResponse = { result: unknown } | { error: { code: number; message: string; data?: unknown } };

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

/** Read from the database every few seconds. `frozen` is absent before the first read. */
export interface ControlsObservation {
  /** `since` is in RFC 3339. */
  frozen?: { address: string; since: string }[];
}

export interface PolicyFileStatus {
  /** Hash of the policies in force, without the organization's own payees. Absent until any are loaded. */
  hash?: string;
  count: number;
  /** Load time, RFC 3339. */
  loadedAt?: string;
  error?: string;
  /** The first names in `spec.payees` that conflict with the organization's own payees. */
  conflictingPayees?: string[];
}

/** Whether the service login can sign for accounts. `shared` names the accounts that it signed for. */
export type SeparationObservation =
  | { state: 'separate' }
  | { state: 'shared'; accounts: string[] }
  | { state: 'unchecked'; problem: string };
