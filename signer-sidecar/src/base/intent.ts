import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Parties } from '@quorum-operator/common/formats/audit/entry.ts';

export interface AccessListEntry {
  address: string;
  storageKeys: string[];
}

interface Common {
  chainId: number;
  gas: bigint;
  /** Absent for a contract creation. */
  to?: string;
  value: bigint;
  /** Hex with 0x. */
  data: string;
}

/** A transaction without its nonce and signature. */
export type TransactionBody = Common &
  (
    | {
        type: 0;
        gasPrice: bigint;
        /**
         * Marks a GoQuorum private transaction, whose `data` is Tessera's 64-byte payload digest. It is signed without
         * a chain ID and could be replayed on another chain, so an account's key is bound to one chain.
         */
        private?: true;
      }
    | { type: 1; gasPrice: bigint; accessList: AccessListEntry[] }
    | { type: 2; maxFeePerGas: bigint; maxPriorityFeePerGas: bigint; accessList: AccessListEntry[] }
  );

export type SignaturePurpose = 'transaction' | 'sign-transaction' | 'message' | 'typed-data';

export interface FileShare {
  /** The file's total of the token or coin that is paid, in base units. */
  readonly total: bigint;
  /** The number of rows that are checked together. */
  readonly rows: number;
}

/** The parts of a signing request that authorization depends on. */
export type Intent =
  | {
      kind: 'transaction';
      /** The JSON-RPC method. REST transfers use `eth_sendTransaction`. */
      method: string;
      /** Lower case. Absent for a contract creation. */
      to?: string | undefined;
      /** Wei. */
      value: bigint;
      /** Maximum cost in wei, including gas. Absent until the gas limit and price are chosen. */
      cost?: bigint | undefined;
      /** Hex with 0x. For a private transaction, the plaintext payload. */
      data: string;
      private: boolean;
      /** Set for a private transaction. */
      parties?: Parties | undefined;
      /** Set for POST /v1/transfers. */
      isTransfer?: true | undefined;
      /** Set for POST /v1/calls. No request but those two can wait for approval. */
      isCall?: true | undefined;
      /** For a creation of POST /v1/calls: where the code ends, and the types of the values after it. */
      creation?: { readonly codeBytes: number; readonly types: readonly string[] } | undefined;
      /** The unit of the token that is paid, for messages only. */
      unit?: Unit | undefined;
      reference?: string | undefined;
      /** Set for a payment file. Approval thresholds and limits per transaction then apply to `total`. */
      file?: FileShare | undefined;
      /** Set if the transaction takes the nonce of one that the daily limits have already counted. */
      replaces?: {
        /** Wei. */
        addedCost: bigint;
        /** Skips the rules about the call. A cancellation makes none, and the gateway does not keep a private one. */
        feeOnly: boolean;
        isApproved: boolean;
      };
      /** The approval request that is being signed. Its approvers are distinct, and exclude the requester. */
      approval?:
        | { id: string; approvers: readonly { issuer: string; subject: string; roles: readonly string[] }[] }
        | undefined;
    }
  | { kind: 'message'; method: string }
  | { kind: 'typed-data'; method: string; primaryType: string; verifyingContract?: string | undefined };

export type TransactionIntent = Extract<Intent, { kind: 'transaction' }>;
