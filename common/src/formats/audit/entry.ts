/** The purpose of a signature. It is derived from the request's content, never from a client's label. */
export type Purpose =
  | {
      kind: 'transaction';
      /** 0 legacy, 1 EIP-2930, 2 EIP-1559. */
      type: 0 | 1 | 2;
      chainId: number;
      nonce: number;
      /** Absent for a contract creation. */
      to?: string;
      /** Wei, decimal. */
      value: string;
      /** Decimal. */
      gas: string;
      /** The first four bytes of a call's data, 0x and hex; absent for a creation and for shorter data. */
      selector?: string;
      /** Length of the data. For a private transaction, that is the payload's digest. */
      dataBytes: number;
      private?: true;
      payment?: Payment | undefined;
      call?: RecordedCall | undefined;
    }
  | { kind: 'message'; bytes: number }
  /** Entries of older gateways have no arguments. */
  | ({ kind: 'typed-data'; primaryType: string; domain: TypedDomain } & RecordedArguments)
  | { kind: 'checkpoint'; number: number }
  /** A key test that signs this many pseudorandom digests, derived from the entry's digest by `selfTestDigest`. */
  | { kind: 'self-test'; signatures: number }
  /** A report for auditors. The entry's `digest` is that of the statement that contains this SHA-256. */
  | { kind: 'report'; sha256: string }
  /** No signature: a sealed Tessera key was decrypted for its TesseraNode. */
  | { kind: 'tessera-key'; tesseraNode: string; name: string; publicKey: string }
  /** No signature: the organization's credential was opened, or access to it changed. */
  | {
      kind: 'credential';
      action: CredentialAction;
      /** The affected user, if different from the caller. */
      user?: AuditActor;
      role?: string;
      /** The name that an administrator gave the user. */
      name?: string | undefined;
      /** UUID of the session. */
      session?: string;
      /** Version of the sealed credential. */
      version?: number;
      /** Whether the caller knows the new PIN. Absent in entries of older gateways. */
      pin?: 'random' | 'chosen';
      /** `spec.token.replacements`, the serials now in use, and the addresses that the account token must hold. */
      replacement?: {
        declared: { from: string; to: string }[];
        serial: string;
        serviceSerial?: string;
        accounts: string[];
      };
    }
  /** No signature: the database lost the end of a chain, as in a failover. */
  | ({ kind: 'gap' } & Gap)
  /** A refused request, with the fields that were known at the time. An absent `to` means a contract creation. */
  | {
      kind: 'refused';
      what: 'transaction' | 'message' | 'typed-data';
      to?: string;
      value?: string;
      selector?: string;
      dataBytes?: number;
      private?: boolean;
      primaryType?: string;
      verifyingContract?: string;
      payment?: Payment | undefined;
      call?: RecordedCall | undefined;
    }
  /** No signature: a user acted on a call that needs approval. An absent `to` means a contract creation. */
  | ({
      kind: 'call-approval';
      action: ApprovalAction;
      to?: string | undefined;
      value: string;
      call: RecordedCall;
      requester: AuditActor;
      reason?: string | undefined;
    } & Parties)
  /** No signature: a user acted on a transfer that needs approval. */
  | {
      kind: 'approval';
      action: ApprovalAction;
      payment: Payment;
      requester: AuditActor;
      reason?: string | undefined;
      file?: FileSummary | undefined;
    }
  /** No signature: an administrator decided whether the unconfirmed transaction `hash` paid. */
  | { kind: 'settlement'; hash: string; paid: boolean; payment: Payment; reason: string }
  /** No signature: an administrator explained debits. `token` is absent for the coin, and `hash` for a difference. */
  | {
      kind: 'acknowledgement';
      token?: string | undefined;
      hash?: string | undefined;
      block: number;
      count: number;
      amount: string;
      reason: string;
    }
  /** No signature: gateways enforce other policies, payees, accounts or issuers. `verdict` names the new policies. */
  | {
      kind: 'configuration';
      description: string[];
      /** Set if `description` is cut: the change that has all of it, and the hash of that change's description. */
      changeId?: string;
      descriptionSha256?: string;
      previousPolicyVersion?: string | undefined;
    }
  /** No signature: a step of a change that needs the administrator quorum. */
  | {
      kind: 'change';
      action: 'requested' | 'confirmed' | 'applied' | 'rejected' | 'withdrawn';
      changeId: string;
      description: string[];
      /** Covers the whole description, which the entry may cut. Absent in entries of older gateways. */
      descriptionSha256?: string;
      confirmations: AuditActor[];
      reason?: string | undefined;
    }
  /** No signature: the held transactions with these nonces were cancelled. The counts and totals are those of a `Tally`. */
  | {
      kind: 'cancellation';
      firstNonce: number;
      lastNonce: number;
      count: number;
      private: number;
      totals: { token?: string | undefined; operation?: 'mint' | undefined; count: number; amount: string }[];
      unproven?: true | undefined;
      reason?: string | undefined;
    }
  /** No signature: an administrator stopped or resumed signing. */
  | { kind: 'freeze'; action: 'freeze' | 'unfreeze'; reason?: string | undefined };

export interface RecordedArguments {
  /** `name` is the name or position of an argument, with the path for an element, a field or a nested call. */
  arguments?: { name: string; value: string }[];
  /** Set if the entry lacks a part of the arguments. Its `digest` still covers all of them. */
  cut?: true;
}

/** A contract call or creation. A private one has only `approvalId` and `approvers`, unless its arguments are recorded. */
export interface RecordedCall extends RecordedArguments, Pick<Payment, 'approvalId' | 'approvers'> {
  /** The signature, if the signer knows it. */
  function?: string | undefined;
  /** The start of the calldata, if `arguments` lacks a part of it. */
  data?: string;
  /** Keccak-256 of a creation's code. It includes the constructor's arguments unless `arguments` lists them. */
  codeHash?: string;
}

/** The rows of a payment file that an approval request covers. */
export interface FileSummary {
  /** SHA-256 of the JSON array of each row's [token, recipient, amount, reference]. The coin's token is null. */
  sha256: string;
  /** The file's name, as its requester gave it. */
  name?: string | undefined;
  /** In base units. `token` is absent for the native coin. */
  totals: { token?: string | undefined; count: number; amount: string }[];
}

export type ApprovalAction = 'request' | 'approve' | 'reject' | 'withdraw';

/** The Tessera public keys of a private transaction, as the request named them. */
export interface Parties {
  /** Empty if the sender is the only party. */
  privateFor?: string[] | undefined;
  privateFrom?: string | undefined;
  privacyFlag?: number | undefined;
  mandatoryFor?: string[] | undefined;
}

/** A mint, or a transfer of a token or the native coin. A private payment may lack `recipient`, `amount` and the parties. */
export interface Payment extends Parties {
  /** Absent for a transfer. */
  operation?: 'mint' | undefined;
  /** Lowercase address. Absent for the native coin. */
  token?: string | undefined;
  recipient?: string | undefined;
  /** Base units, decimal. */
  amount?: string | undefined;
  /** `amount` in the unit that the token claimed at the time, such as `1,250,000.50 EURT`. */
  amountText?: string | undefined;
  reference?: string | undefined;
  /** Set if the transaction carries `reference`. */
  sendReference?: true | undefined;
  /** UUID of the approval request. */
  approvalId?: string | undefined;
  /** In the order of their approvals. */
  approvers?: readonly AuditActor[] | undefined;
}

export interface Gap {
  /** The chain, and the last entry that its gateway had committed. */
  writer: string;
  sequence: number;
  hash: string;
  /** The number of entries that the chain had when the loss was found. Later entries reuse the lost sequence numbers. */
  found: number;
}

export type CredentialAction =
  | 'bootstrap'
  | 'invite'
  | 'enrol'
  | 'rename'
  /** An administrator has become a user. */
  | 'demote'
  | 'disable'
  | 'enable'
  | 'delete'
  | 'password'
  | 'pin-begin'
  | 'pin'
  /** A gateway has started on a replacement token. */
  | 'token-replace-begin'
  /** Every account key has signed on the replacement token; refused when one is missing. */
  | 'token-replace'
  | 'session-open'
  | 'session-close'
  /** A failed password attempt. */
  | 'wrong-password';

/** The fields of an EIP-712 domain, each truncated to 200 characters. */
export type TypedDomain = Partial<Record<'name' | 'version' | 'chainId' | 'verifyingContract' | 'salt', string>>;

/** The caller. The signer's own requests (nonce gap fillers, checkpoints) have the issuer `quorum-operator`. */
export interface AuditActor {
  issuer: string;
  subject: string;
}

/** The authorization decision. `rules` lists the rules that allowed the request, then any that refused it. */
export interface Verdict {
  result: 'allowed' | 'refused';
  rules: string[];
  /** SHA-256 of the policies that were evaluated. */
  policyVersion?: string | undefined;
}

export interface AuditEntry {
  /** Creation time of the entry, RFC 3339. It precedes the signature. */
  time: string;
  who: AuditActor;
  /** IP address of the request by `who`. Absent if `who` made no request, and in entries of older gateways. */
  clientAddress?: string | undefined;
  /** Lowercase address. */
  account: string;
  /** CKA_ID, hex. */
  keyId: string;
  /** The digest sent to the HSM: 32 bytes, 0x and hex. It commits to everything that `purpose` omits. */
  digest: string;
  method: string;
  purpose: Purpose;
  verdict: Verdict;
}
