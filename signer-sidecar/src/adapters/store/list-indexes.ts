/** The indexes of lists, and of other reads that signing can afford without them. They are built while the gateways sign. */

/** An index that has the rows with one key in the order of time. Its fields are SQL. */
export interface TimeIndex {
  readonly table: string;
  readonly id: string;
  readonly time: string;
  readonly key: string;
  /** Whether the index has only a hash of the key. It is then small, and the planner cannot choose it for another query. */
  readonly isHashed?: boolean;
  readonly where?: string;
}

const hashed = (table: string, key: string, where?: string): TimeIndex => ({
  table,
  key,
  isHashed: true,
  ...(table === 'payments' ? { id: 'transaction_id', time: 'signed_at' } : { id: 'id', time: 'created_at' }),
  ...(where && { where }),
});

/** SQL for a row of `approval_requests`. See migration 0056. */
export const APPROVAL_CLASS = 'approval_class(policy, kind, token, amount, required_roles) COLLATE "C"';
export const MAY_BE_OPEN = 'closed IS NULL AND may_be_unsigned';

/** In the order of building. `markAccepted` relies on `sent_at` being in none of them. */
export const TIME_INDEXES = {
  approvals_by_class: { table: 'approval_requests', id: 'id', time: 'created_at', key: APPROVAL_CLASS },
  approvals_by_kind: hashed('approval_requests', 'kind'),
  approvals_by_ending: hashed(
    'approval_requests',
    "coalesce(closed, 'open')",
    '(closed IS NOT NULL OR may_be_unsigned)',
  ),
  approvals_by_requester: hashed('approval_requests', 'subject'),
  votes_by_user: { ...hashed('approval_votes', 'subject'), id: 'approval_id', time: 'requested_at' },
  transactions_by_purpose: hashed('transactions', 'purpose'),
  transactions_by_address: hashed('transactions', 'address'),
  transactions_by_version: hashed('transactions', 'policy_version', 'policy_version IS NOT NULL'),
  transactions_by_ending: hashed(
    'transactions',
    "CASE WHEN replaced_by IS NULL THEN status ELSE 'replaced' END",
    "(status IN ('failed', 'replaced') OR replaced_by IS NOT NULL)",
  ),
  signed_transfers_by_status: hashed('signed_transfers', 'status'),
  signed_transfers_by_address: hashed('signed_transfers', 'address'),
  signed_transfers_by_version: hashed('signed_transfers', 'policy_version'),
  payments_by_operation: hashed('payments', "coalesce(operation, 'transfer')"),
  payments_by_token: hashed('payments', "coalesce(token, 'native')"),
  payments_by_amount: { table: 'payments', id: 'transaction_id', time: 'signed_at', key: 'amount' },
} as const satisfies Record<string, TimeIndex>;

/** SQL: what the index has for `key`, which is its own key or a value of it. */
export const entryOf = ({ isHashed }: TimeIndex, key: string): string => (isHashed ? `hashtext(${key})` : `(${key})`);

const definitionOf = (index: TimeIndex): string =>
  `${index.table} (${entryOf(index, index.key)}, ${index.time})${index.where ? ` WHERE ${index.where}` : ''}`;

export const LIST_INDEXES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(Object.entries(TIME_INDEXES).map(([name, index]) => [name, definitionOf(index)])),
  payments_approved: 'payments (recipient, signed_at) WHERE approval_id IS NOT NULL',
  signed_transfers_unsettled: "signed_transfers (address, coalesce(ended_at, 'infinity')) WHERE status <> 'mined'",
  // The signature that fills the pending list also empties it, so the list is short.
  payments_trigrams:
    'payments USING gin (reference_trigrams(reference)) WITH (gin_pending_list_limit = 128) WHERE reference IS NOT NULL',
};
