/** The kinds of approval requests. A mint is a transfer with an `operation`. */
import type { DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { AuditActor, FileSummary } from '@quorum-operator/common/formats/audit/entry.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { ListedCall } from '../payments/call-view.ts';
import type { Counts } from '../payments/file.ts';
import type { Call, CallRequest, Signable, Transfer } from '../payments/transfer.ts';

export const APPROVAL_STATES = ['pending', 'signed', 'rejected', 'withdrawn', 'expired'] as const;
export type ApprovalState = (typeof APPROVAL_STATES)[number];

/** A user, with the roles that their token had when they acted. */
export interface Participant extends AuditActor {
  readonly roles: readonly string[];
}

export interface Requirement {
  readonly policy: string;
  readonly count: number;
  readonly roles: readonly string[];
}

export interface TransferTerms extends Omit<Transfer, 'account' | 'share' | 'doubts' | 'requested' | 'call'> {
  readonly kind: 'transfer';
}

/** `amount` is the file's total of `token`. */
export interface FileTerms extends Pick<Transfer, 'token' | 'amount' | 'sendReference' | 'privacy'> {
  readonly kind: 'file';
  readonly file: FileSummary;
}

export interface CallTerms<Data = Call> extends Pick<CallRequest, 'amount' | 'privacy'> {
  readonly kind: 'call';
  readonly call: Data;
}

/** A private request that has ended, and whose terms `spec.audit` does not record. It is never pending. */
export interface ErasedTerms {
  readonly kind: 'erased';
  /** `reference` is that of a signed transfer's payment. */
  readonly remains: Pick<Transfer, 'token' | 'operation' | 'reference' | 'sendReference'> & {
    readonly kind: 'transfer' | 'file' | 'call';
    /** Absent for a creation. */
    readonly contract: string | undefined;
    /** Empty except for a file. */
    readonly totals: Counts;
  };
}

interface Parties {
  readonly id: string;
  /** The paying account. */
  readonly address: string;
  readonly requester: Participant;
  readonly required: Requirement;
  /** The reasons of the doubts that the requester or an approver has accepted. */
  readonly accepted: readonly DoubtReason[];
}

export type NewApproval = Parties & (TransferTerms | FileTerms | CallTerms);

/** Fields that all kinds of stored request share. */
export interface StoredRequest extends Parties {
  readonly state: ApprovalState;
  /** False for a private request whose terms are stored only until it ends, and are copied nowhere. */
  readonly keepsTerms: boolean;
  /** False if the requester has been disabled or deleted. */
  readonly requesterEnabled: boolean;
  /** RFC 3339, like the other times. */
  readonly requestedAt: string;
  readonly expiresAt: string;
  /** The policy version whose payees the requester saw. Absent if it is not stored. */
  readonly requestedVersion: string | undefined;
  /** The same for the latest approver, or else the requester. The request is signed only with those payees. */
  readonly reviewedVersion: string | undefined;
  /** Oldest first. A vote is not `valid` if its user's state or password changed while the request was pending. */
  readonly votes: readonly (Participant & { readonly at: string; readonly valid: boolean })[];
  /** Set for `signed`. For a file, that of any row. */
  readonly transaction: { id: string; hash: string; nonce: number; privateSend: PrivateSend | undefined } | undefined;
  /** The token's unit when the request was signed. */
  readonly unit?: Unit | undefined;
  /** Whether a gateway is signing the rows of a pending file. */
  readonly isPaying: boolean;
  /** Why the latest run of a file stopped, if it could say so. */
  readonly runProblem: string | undefined;
  readonly closedBy: AuditActor | undefined;
  readonly reason: string | undefined;
}

export type TransferApproval = StoredRequest & TransferTerms;
export type FileApproval = StoredRequest & FileTerms;
export type CallApproval = StoredRequest & CallTerms;
export type ErasedApproval = StoredRequest & ErasedTerms;
export type Approval = TransferApproval | FileApproval | CallApproval | ErasedApproval;

/** A row of a list. It can be shown, but a call in it cannot be signed. */
export type ListedApproval = Exclude<Approval, CallApproval> | (StoredRequest & CallTerms<ListedCall>);
export type AnyApproval = Approval | ListedApproval;

/** The kind of request that asks for a transfer or a call. */
export type ApprovalOf<Request extends Signable> = Request extends CallRequest ? CallApproval : TransferApproval;

export function termsOfRequest(request: Signable): TransferTerms | CallTerms {
  const { amount, privacy, call } = request;
  if (call !== undefined) return { kind: 'call', call, amount, privacy };
  const { operation, token, recipient, reference, sendReference } = request;
  return { kind: 'transfer', operation, token, recipient, amount, reference, sendReference, privacy };
}

/** Returns undefined for the native coin, which is also all that a call can send. */
export const tokenOf = (approval: AnyApproval): string | undefined =>
  approval.kind === 'call' ? undefined : (approval.kind === 'erased' ? approval.remains : approval).token;

/** Returns the latest state of a request, with the terms that were read before they were erased. */
export const withKnownTerms = <Kind extends Approval>(known: Kind, latest: Approval): Kind =>
  (latest.kind === 'erased' ? { ...known, ...latest, kind: known.kind } : latest) as Kind;
