/** What a caller asks to have signed, as policies and the audit log see it. */

export interface AccessListEntry {
  address: string;
  storageKeys: string[];
}

interface Common {
  chainId: number;
  gas: bigint;
  /** Absent: creates a contract. */
  to?: string;
  value: bigint;
  /** 0x and hex. */
  data: string;
}

/** All of a transaction but its nonce and signature. */
export type TransactionBody = Common &
  (
    | {
        type: 0;
        gasPrice: bigint;
        /**
         * GoQuorum's private transaction: `data` is the transaction manager's digest of the payload (64 bytes). It is signed
         * without chain id, so it could be replayed on another chain: an account's key belongs to one chain.
         */
        private?: true;
      }
    | { type: 1; gasPrice: bigint; accessList: AccessListEntry[] }
    | { type: 2; maxFeePerGas: bigint; maxPriorityFeePerGas: bigint; accessList: AccessListEntry[] }
  );

export type SignaturePurpose = 'transaction' | 'sign-transaction' | 'message' | 'typed-data';

/** What a caller wants signed, as far as permission depends on it. */
export type Intent =
  | {
      kind: 'transaction';
      /** As in JSON-RPC; REST transfers say `eth_sendTransaction`. */
      method: string;
      /** Lower case; absent: creates a contract. */
      to?: string | undefined;
      /** Wei. */
      value: bigint;
      /** Wei that it takes from the account at most, gas included; absent until gas and its price are chosen. */
      cost?: bigint | undefined;
      /** 0x and hex, of a private transaction the plain payload. */
      data: string;
      private: boolean;
    }
  | { kind: 'message'; method: string }
  | { kind: 'typed-data'; method: string; primaryType: string; verifyingContract?: string | undefined };

export type TransactionIntent = Extract<Intent, { kind: 'transaction' }>;
