/** Objects as JSON-RPC returns them. Quantities are hex with 0x. */

export interface RpcHeader {
  number: string;
  hash: string;
  parentHash: string;
  sha3Uncles: string;
  miner: string;
  stateRoot: string;
  transactionsRoot: string;
  receiptsRoot: string;
  logsBloom: string;
  difficulty: string;
  totalDifficulty?: string;
  gasLimit: string;
  gasUsed: string;
  timestamp: string;
  extraData: string;
  mixHash: string;
  nonce: string;
  baseFeePerGas?: string;
}

export interface RpcBlock extends RpcHeader {
  transactions: RpcTransaction[];
}

export interface RpcReceipt {
  blockHash: string;
  blockNumber: string;
  transactionHash: string;
  status?: string;
  gasUsed: string;
  contractAddress: string | null;
  isPrivacyMarkerTransaction?: boolean;
}

export interface Log {
  address: string;
  topics: string[];
  /** Hex with 0x. */
  data: string;
}

export interface MinedLog extends Log {
  blockNumber: string;
  transactionHash: string;
  logIndex: string;
}

export interface RpcTransaction {
  hash: string;
  from: string;
  to: string | null;
  nonce: string;
  /** Null in the pool. */
  blockNumber: string | null;
  gas: string;
  gasPrice: string | null;
  value: string;
  input: string;
  v: string;
}

export interface RpcPeer {
  enode?: string;
  /** The hash of the public key. Its last 20 bytes are the peer's account address. */
  id?: string;
  name?: string;
  network?: { localAddress?: string; remoteAddress?: string; inbound?: boolean };
  /** `difficulty` is the total of the peer's chain. */
  protocols?: { eth?: { difficulty?: number } };
}

/** A public transaction to this address runs a private one (QuorumPrivacyPrecompileContractAddress in common/quorum.go). */
export const PRIVACY_MARKER = '0x000000000000000000000000000000000000007a';

/** GoQuorum marks a private transaction with v 37 or 38. `v` is a JSON-RPC quantity. */
export function isPrivateV(v: unknown): boolean {
  return v === '0x25' || v === '0x26';
}
