/** A report that the organization puts its signature under: what is signed, and how that is checked with nothing but the file. */
import { keccak256, toUtf8Bytes } from 'ethers';
import { canonicalJson } from '../../base/canonical-json.ts';
import type { CheckpointKeyName } from './chain.ts';
import type { Who } from './entry.ts';
import { signerOf } from './verify-keys.ts';

/** What is said of a report. Only its SHA-256 comes from who asked; all else the signer says of itself. */
export interface ReportStatement {
  readonly format: 1;
  /** Of the report's bytes, 64 hex digits. */
  readonly sha256: string;
  readonly organization: string;
  readonly chainId: number;
  /** The node whose sidecar signed. */
  readonly node: string;
  /** RFC 3339. */
  readonly time: string;
  /** Who asked for it. */
  readonly requestedBy: Who;
  readonly signedBy: CheckpointKeyName;
}

export interface SignedReport {
  readonly statement: ReportStatement;
  /** r, s (low-s) and v (27 or 28): 0x and 130 hex digits. */
  readonly signature: string;
}

// begins with "q" as that of checkpoints does, and goes on differently: neither can be taken for the other
const DOMAIN = 'quorum-operator report v1\n';

/** What is signed: keccak-256 of the domain and the canonical JSON, 0x and hex. See checkpointDigest. */
export function reportDigest(statement: ReportStatement): string {
  return keccak256(toUtf8Bytes(DOMAIN + canonicalJson(statement)));
}

/**
 * @param sha256 of the bytes that lie before whoever checks
 * @returns what is wrong; undefined when the key that the statement names signed these bytes. Whose key that is, it does not say.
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
