/** Column descriptions for the ledger's views, shown by psql's `\d+ ledger_accounts`. */
const columns: Record<string, Record<string, string>> = {
  ledger_accounts: {
    account: 'Sender. An account that only received is not here.',
    transactions: 'Transactions that it sent.',
    public: 'Of them public ones.',
    private: 'Of them private ones: v is 37 or 38.',
    markers: 'Of them privacy markers.',
    contracts: 'Contracts that these created.',
    failed: 'Of them with status 0.',
    first_seen: 'Time of the block of the first.',
    last_seen: 'Time of the block of the last.',
  },
  ledger_nodes: {
    kind: 'validator: it proposed a block; node: it was connected to one of ours; transaction manager: it answered, or stopped to.',
    subject: 'Address of a validator, public key of a node, URL of a transaction manager.',
    member: 'Name in the member directory; null: nobody there.',
    blocks: 'Blocks that it proposed; null for what proposes none.',
    active: 'At the end of the range: connected, or answering.',
    first_seen: 'First block, connection or answer.',
    last_seen: 'Last block, or when it was last connected or answering.',
  },
  ledger_rates: {
    account: 'Sender.',
    public: 'Public transactions.',
    private: 'Private transactions.',
    markers: 'Privacy markers.',
    seconds: 'From the first block of the range to the last.',
    public_per_minute: 'Public transactions a minute, over these seconds.',
    private_per_minute: 'Private transactions a minute, over these seconds.',
  },
  ledger_contracts: {
    kind: 'public or private.',
    contracts: 'Contracts that transactions created; those that a contract creates are not in a receipt.',
    creators: 'Accounts that created them.',
    first_created: 'Time of the block of the first.',
    last_created: 'Time of the block of the last.',
  },
  ledger_connections: {
    node: 'Ours.',
    peer: 'Public key of the other.',
    member: 'Its name in the member directory; null: nobody there.',
    address: 'Where it was connected from or to.',
    direction: 'inbound or outbound.',
    connected_at: 'Since when.',
    lost_at: 'Until when; null: still there.',
  },
  ledger_consensus: {
    validator: 'Address; "all" is the sum.',
    member: 'Its name in the member directory.',
    blocks: 'Blocks that it proposed.',
    commits: 'Seals of its in blocks, which hold the quorum that was first.',
    missed: 'Turns to propose that it let go by.',
    round_changes: 'Rounds that were given up before the blocks that it proposed.',
    blocks_per_minute: 'Blocks that it proposed a minute, from the first block of the range to the last.',
    average_seconds: 'Between its blocks and the one before each.',
    longest_seconds: 'The longest of these.',
    last_block: 'The last that it proposed.',
  },
};

const quoted = (text: string) => `'${text.replaceAll("'", "''")}'`;

export const sql = Object.entries(columns)
  .flatMap(([view, texts]) =>
    Object.entries(texts).map(([column, text]) => `COMMENT ON COLUMN ${view}.${column} IS ${quoted(text)};`),
  )
  .join('\n');
