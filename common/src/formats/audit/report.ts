import { keccak256, toUtf8Bytes } from 'ethers';
import { canonicalJson } from '../../base/canonical-json.ts';
import type { CheckpointKeyName } from './chain.ts';
import type { AuditActor } from './entry.ts';
import { signerOf } from './verify-keys.ts';

/** The signed statement about a report. The caller supplies only the SHA-256; the signer fills in the rest. */
export interface ReportStatement {
  readonly format: 1;
  /** Hash of the report's bytes, 64 hex digits. */
  readonly sha256: string;
  readonly organization: string;
  readonly chainId: number;
  /** The node whose gateway signed. */
  readonly node: string;
  /** RFC 3339. */
  readonly time: string;
  readonly requestedBy: AuditActor;
  readonly signedBy: CheckpointKeyName;
}

export interface SignedReport {
  readonly statement: ReportStatement;
  /** r, s (low-s) and v (27 or 28): 0x and 130 hex digits. */
  readonly signature: string;
}

// Begins with "q" like the checkpoint domain, but differs from it, so that neither signature can pass for the other.
const DOMAIN = 'quorum-operator report v1\n';

/** Computes the digest to sign: keccak-256 of the domain and the canonical JSON, 0x and hex. See checkpointDigest. */
export function reportDigest(statement: ReportStatement): string {
  return keccak256(toUtf8Bytes(DOMAIN + canonicalJson(statement)));
}

/**
 * Checks that the statement's key signed the report. It does not check who owns that key.
 * @param sha256 hash of the report being verified
 * @returns the problem, or undefined if the signature is valid
 */
export function reportFault({ statement, signature }: SignedReport, sha256: string): string | undefined {
  if (statement.format !== 1) return `the statement has the unsupported format ${String(statement.format)}`;
  if (statement.sha256 !== sha256) {
    return `the report was changed after it was signed: its SHA-256 is ${sha256}, but the signature covers ${statement.sha256}`;
  }
  const signer = signerOf(reportDigest(statement), signature);
  if (signer === undefined) return 'the signature is malformed';
  if (signer !== statement.signedBy.publicKey.toLowerCase()) {
    return 'the signature does not match the public key in the statement';
  }
  return undefined;
}
