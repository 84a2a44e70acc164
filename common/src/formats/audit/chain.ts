/** The audit log format shared by writer and verifier: hash chains, checkpoints and export lines. */
import { hash } from 'node:crypto';
import { keccak256, toUtf8Bytes } from 'ethers';
import { canonicalJson } from '../../base/canonical-json.ts';
import type { AuditEntry } from './entry.ts';

/** `previous` of the first entry of every writer, and of the first checkpoint. */
export const GENESIS = '0'.repeat(64);

/** The last entry of one writer's chain. */
export interface Head {
  writer: string;
  sequence: number;
  /** sha256, 64 hex digits. */
  hash: string;
}

/** An entry with its position in a chain. Its hash is the SHA-256 of its canonical JSON. */
export type ChainedEntry = AuditEntry & {
  format: 2;
  organization: string;
  /** The node whose gateway signs. */
  node: string;
  writer: string;
  /** Starts at 1, without gaps. */
  sequence: number;
  /** Hash of the writer's previous entry. */
  previous: string;
};

export function sha256(text: string): string {
  return hash('sha256', text, 'hex');
}

/** Hashes an entry in the first format, whose text does not include its position. */
export function legacyEntryHash(previous: string, sequence: number, entry: string): string {
  return sha256(`${previous}\n${sequence}\n${entry}`);
}

/** A statement of the heads of all chains, signed by an HSM key. */
export interface Checkpoint {
  format: 1;
  /** Starts at 1, without gaps. */
  number: number;
  /** Hash of the previous checkpoint. */
  previous: string;
  time: string;
  organization: string;
  chainId: number;
  /** The head of every chain, sorted by writer. */
  heads: Head[];
  /** Number of entries that the heads cover, excluding entries about checkpoints. */
  entries: number;
  /** The node whose gateway created the checkpoint. */
  node: string;
  signedBy: CheckpointKeyName;
}

/** Identifies the signing key. `use` is the key's main purpose. */
export interface CheckpointKeyName {
  use: 'account' | 'service';
  address: string;
  keyId: string;
  /** 0x04 and 128 hex digits. */
  publicKey: string;
}

export interface SignedCheckpoint {
  checkpoint: Checkpoint;
  /** sha256 of the canonical JSON of `checkpoint`. */
  hash: string;
  /** r, s (low-s) and v (27 or 28): 0x and 130 hex digits. */
  signature: string;
}

const DOMAIN = 'quorum-operator audit checkpoint v1\n';

/**
 * Computes the digest to sign: keccak-256 of the domain and the canonical JSON. The domain begins with "q" (0x71), so
 * the signed bytes cannot be a transaction (a list, or a type below 5) or an EIP-191 message (0x19).
 * @returns 32 bytes, 0x and hex
 */
export function checkpointDigest(checkpoint: Checkpoint): string {
  return keccak256(toUtf8Bytes(DOMAIN + canonicalJson(checkpoint)));
}

/** A line of an export: an entry, an entry in the first format, or a checkpoint. */
export type ExportLine =
  | { entry: ChainedEntry; hash: string }
  | { entry: string; hash: string; previous: string; sequence: number; writer: string }
  | SignedCheckpoint;

/** Compares by UTF-16 code units, so that the order does not depend on the locale. */
export function byWriter(a: { writer: string }, b: { writer: string }): number {
  return a.writer < b.writer ? -1 : a.writer > b.writer ? 1 : 0;
}
