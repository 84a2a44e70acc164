/** What the ops port (9443) says. The operator's client imports these types. */
import type { DnsStatus } from './dns.ts';
import type { HsmKeyAttributes } from './hsm-keys.ts';

/** Replicas of the signer's Postgres. */
export interface ReplicationSeen {
  /** RFC 3339. */
  time: string;
  /** Connected, at whatever. */
  connected: number;
  /** Of them those that follow; 0 also where the door's user may not see that (`pg_monitor`). */
  following: number;
  /** What the nearest of them has not replayed yet. */
  lagBytes?: number;
}

/** State of the signer in this sidecar. */
export interface SignerStatus {
  /** The HSM answers and the database is reachable: the next transaction of a user with an open session can be signed. */
  ready: boolean;
  hsmReady: boolean;
  /** A session is open here, and the token is logged in with it. */
  loggedIn: boolean;
  databaseReady: boolean;
  accounts: {
    name: string;
    address: string;
    keyId: string;
    ready: boolean;
    /** The key made a valid test signature at the last login. Absent before the first login, and from an older sidecar. */
    verified?: boolean;
    /** Why the test signature failed. */
    problem?: string;
  }[];
  /** Accounts that sign no more, whose keys are in the token still; absent where there are none, and from an older sidecar. */
  retired?: { name: string; address: string; keyId: string }[];
  /** Keys of the account token, as it told them last: every half minute while somebody is logged in here; empty before the first login, absent from an older sidecar. */
  keys?: { id: string; address: string; attributes: HsmKeyAttributes }[];
  /** The database that the running process works with, by its host; absent from an older sidecar. */
  database?: { kind: 'embedded' } | { kind: 'postgres'; host: string };
  /** Absent: an embedded database, or one that was not asked lately. */
  replication?: ReplicationSeen;
  /** Absent without a service token, and from an older sidecar. */
  separation?: SeparationSeen;
  /** Absent where no file with policies is configured. */
  policies?: PolicyFileStatus;
  /** The last thing that failed, without secrets. */
  lastError?: string;
}

/**
 * `GET /status`: one node, seen from its sidecar. Fields that need geth are absent while geth does not answer;
 * `upstreamError` then says why. Never older than two seconds.
 */
export interface NodeStatus {
  /** When this was read, RFC 3339. */
  time: string;
  /** geth answered when this was read. */
  reachable: boolean;
  upstreamError?: string;
  blockNumber?: number;
  /** Time of the last block, seconds since 1970. */
  blockTime?: number;
  /** Hash of the last block. */
  blockHash?: string;
  /** geth can read the state of its last block, public and private; absent from an older sidecar. */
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
  /** Peers have offered newer blocks, and geth has imported none for 30 seconds. */
  syncStalled?: boolean;
  genesisHash?: string;
  /** Configuration hash that this door was configured with. */
  configHash?: string;
  /** Blocks sealed by each validator in the last `sealersWindow` blocks, lower case addresses (istanbul_status). */
  sealers?: Record<string, number>;
  sealersWindow?: number;
  signer?: SignerStatus;
  /** Absent before the first check, and from an older sidecar. */
  dns?: DnsStatus;
}

/** `POST /consensus`: one call out of CONSENSUS_METHODS, answered as JSON-RPC result or error. */
export interface ConsensusRequest {
  method: ConsensusMethod;
  params: unknown[];
}
export type ConsensusResponse = { result: unknown } | { error: { code: number; message: string; data?: unknown } };

/** All that the ops port ever passes to geth. */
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

/** For the door's status and metrics. */
export interface PolicyFileStatus {
  /** Of the policies in force; absent while there are none. */
  hash?: string;
  count: number;
  /** When they were loaded, RFC 3339. */
  loadedAt?: string;
  /** Why the file as it is now is not in force. */
  error?: string;
}

/** Whether the service login can sign for accounts. `shared` names the accounts that it signed for. */
export type SeparationSeen =
  | { state: 'separate' }
  | { state: 'shared'; accounts: string[] }
  | { state: 'unchecked'; problem: string };
