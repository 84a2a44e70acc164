/** The fields of the gateway's responses that the commands read (docs/reference/signer-openapi.json). Amounts are in base units. */

import type { CallView } from '@quorum-operator/common/contracts/call.ts';
import type { FormerPayee } from '@quorum-operator/common/contracts/payee-fields.ts';
import type { RequestedFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Tally } from '@quorum-operator/common/contracts/tally.ts';
export interface User {
  readonly issuer: string;
  readonly subject: string;
  readonly name?: string;
}

export interface Amount {
  readonly token?: string | undefined;
  readonly amount?: string | undefined;
  readonly amountText?: string | undefined;
  readonly symbol?: string;
  readonly decimals?: number;
}

/** Costs of a mined payment in addition to its amount. `gasFee` and `value` are in wei. */
export interface Costs {
  readonly gasFee?: string;
  readonly gasFeeText?: string;
  readonly debited?: string;
  readonly debitedText?: string;
  readonly value?: string;
}

export interface Warning {
  readonly reason: string;
  readonly message: string;
  /** Set for a doubt that was accepted. */
  readonly accepted?: true | undefined;
}

export interface Parties {
  readonly privateFor?: readonly string[] | undefined;
  readonly privateFrom?: string;
  readonly privacyFlag?: number;
  readonly mandatoryFor?: readonly string[];
}

/** The fields that dry runs, transfers, approval requests and payments share. */
export interface Terms extends Amount, Parties {
  readonly recipientName?: string | undefined;
  readonly formerPayee?: FormerPayee | undefined;
  readonly policyVersion?: string;
  readonly operation?: 'mint' | undefined;
  /** Set for a contract call, which has no recipient. */
  readonly call?: CallView;
  readonly warnings?: readonly Warning[];
}

export interface Approval extends Terms {
  readonly file?: RequestedFile;
  readonly id: string;
  readonly state: string;
  readonly account: string;
  readonly token: string;
  /** A private request that has ended has neither recipient nor amount. */
  readonly erased?: true;
  readonly recipient?: string;
  readonly reference?: string;
  readonly sendReference?: true;
  readonly private: boolean;
  readonly user: User;
  readonly requestedAt: string;
  readonly expiresAt: string;
  readonly policy: string;
  readonly required: { readonly count: number; readonly roles: readonly string[] };
  readonly approvers: readonly User[];
  readonly transactionId?: string;
  readonly closedBy?: User;
  readonly blocked?: { readonly reason: string; readonly message: string };
  readonly nextStep?: string;
  readonly reason?: string;
}

/** The fields of a request that another user of the account may read. */
export type RestrictedApproval = Pick<Approval, 'id' | 'state' | 'transactionId'> & { readonly restricted: true };

export type Transfer = Terms &
  Costs & {
    readonly id: string;
    /** Absent, like the amount, for an approval whose private terms are erased. */
    readonly receiver?: string;
  } & (
    | {
        readonly state: 'mined';
        readonly hash: string;
        readonly blockNumber: number;
        readonly received?: string;
        readonly receivedText?: string;
      }
    | { readonly state: 'sent'; readonly hash: string; readonly nextStep?: string }
    | { readonly state: 'awaiting_approval'; readonly approval: Approval }
  );

export interface Limit {
  readonly policy: string;
  readonly rule: string;
  readonly token?: string;
  readonly limit: string;
  readonly remaining: string;
  readonly limitText?: string;
  readonly remainingText?: string;
}

export interface Balance extends Pick<Amount, 'token' | 'symbol' | 'decimals'> {
  readonly private?: true;
  /** Absent if `error` is set. */
  readonly balance?: string;
  readonly balanceText?: string;
  readonly pending?: string;
  readonly pendingText?: string;
  readonly error?: { readonly reason: string; readonly message: string };
  readonly limits: readonly Limit[];
}

export interface Balances {
  readonly gasPrice?: string;
  readonly accounts: readonly {
    readonly name: string;
    readonly address: string;
    readonly retired?: true;
    readonly frozen?: { readonly missingTransactions?: number; readonly held?: Tally; readonly beyondRecall?: Tally };
    readonly balances: readonly Balance[];
  }[];
}

export interface DryRun extends Terms {
  readonly receiver?: string;
  readonly verdict: 'allowed' | 'needs_approval' | 'refused';
  readonly policy?: string;
  readonly rule?: string;
  readonly message: string;
  readonly limits: readonly Limit[];
  readonly warnings: readonly Warning[];
}

export interface Payment extends Terms, Costs {
  readonly replacedBy?: string;
  readonly id: string;
  readonly hash: string;
  readonly from: string;
  readonly state: string;
  readonly history: readonly { readonly at: string }[];
  readonly private: boolean;
  readonly receipt?: { readonly blockNumber: number; readonly status: 'success' | 'reverted' };
  readonly outcome?: 'moved' | 'not_moved' | 'reverted' | 'unknown' | 'unconfirmed';
  readonly received?: string;
  readonly receivedText?: string;
  readonly user: User;
  readonly recipient?: string;
  readonly reference?: string;
  readonly approvalId?: string;
  readonly approvers?: readonly User[];
  readonly signedOnly?: true;
  readonly settlement?: { readonly by: User; readonly at: string; readonly reason: string };
}
