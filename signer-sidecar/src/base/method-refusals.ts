/** Reasons and alternatives for the GoQuorum 24.4.1 and wallet methods that the gateway refuses. */

interface Refusal {
  /** The first match in `REFUSALS` applies. */
  readonly methods: RegExp;
  readonly why: string;
  readonly action: string;
}

const KEYS_IN_HSM = 'accounts are in the HSM, and the node has no keystore or wallets';

export const REFUSALS: readonly Refusal[] = [
  {
    methods: /^personal_(unlockAccount|lockAccount|openWallet)$/,
    why: 'accounts are in the HSM and need no unlocking',
    action:
      'Remove this call. List the accounts with eth_accounts, and send eth_sendTransaction with a session or password, which kubectl quorum proxy adds for you.',
  },
  {
    methods: /^(personal_(listAccounts|listWallets)|eth_requestAccounts)$/,
    why: KEYS_IN_HSM,
    action: 'Use eth_accounts. The accounts need no unlocking.',
  },
  {
    methods: /^(personal_(newAccount|importRawKey|deriveAccount|initializeWallet|unpair)|plugin@account_.*)$/,
    why: KEYS_IN_HSM,
    action: 'Add an account in spec.keys of the HsmSigner. To import a key, see docs/hsm.md.',
  },
  {
    methods: /^personal_ecRecover$/,
    why: "the node's personal API is switched off",
    action: 'Recover the address in your client, for example with verifyMessage of ethers. It needs no node.',
  },
  {
    methods: /^(personal_signTransaction|eth_fillTransaction|eth_distributePrivateTransaction)$/,
    why: 'the gateway, not the node, prepares and signs transactions and stores their private payloads',
    action: 'Use eth_sendTransaction, or eth_signTransaction to get a signed transaction without sending it.',
  },
  {
    methods: /^(personal_(sendTransaction|signAndSendTransaction)|eth_sendTransactionAsync)$/,
    why: 'accounts are managed by the gateway, not by the node',
    action: 'Use eth_sendTransaction.',
  },
  {
    methods: /^personal_/,
    why: KEYS_IN_HSM,
    action: 'Use eth_accounts, eth_sendTransaction or personal_sign.',
  },
  {
    methods: /^eth_signTypedData(_v[13])?$/,
    why: 'the gateway signs only version 4 of typed data',
    action: 'Use eth_signTypedData_v4.',
  },
  {
    methods: /^eth_submitTransaction$/,
    why: 'GoQuorum has no such method',
    action: 'Use eth_sendTransaction, or eth_sendRawTransaction for a signed transaction.',
  },
  {
    methods: /^eth_resend$/,
    why: 'the gateway does not replace pending transactions',
    action: 'Wait for the receipt. The gateway sends a transaction again if a node loses it.',
  },
  {
    methods: /^eth_pendingTransactions$/,
    why: "it lists only transactions of the node's own accounts, and the node has none",
    action: 'Use txpool_content, or GET /v1/transactions?state=sent for your own transactions.',
  },
  {
    methods: /^eth_(getQuorumPayloadExtra|decryptQuorumPayload)$/,
    why: 'it serves qlight clients, which are not supported',
    action: 'Use eth_getQuorumPayload and eth_getContractPrivacyMetadata.',
  },
  { methods: /^eth_etherbase$/, why: 'it is another name for eth_coinbase', action: 'Use eth_coinbase.' },
  {
    methods: /^(eth_(getWork|submitWork|submitHashrate|getHashrate)$|(ethash|clique|raft)_)/,
    why: 'this network uses QBFT or IBFT consensus',
    action: 'Use istanbul_getValidators or istanbul_status.',
  },
  {
    methods: /^(qbft|ibft)_/,
    why: "this is Besu's name for the consensus API",
    action: 'Use the istanbul_* methods, such as istanbul_getValidators. To change validators, see docs/validators.md.',
  },
  {
    methods: /^istanbul_(propose|discard)$/,
    why: "the operator casts the validators' votes",
    action: 'Add or delete a QuorumNode with role Validator. See docs/validators.md.',
  },
  {
    methods: /^quorumExtension_/,
    why: "contract extension is not supported, because GoQuorum signs its steps with accounts in the node's keystore, and the node has none",
    action:
      'Deploy the contract again with the new party in privateFor, and copy the state that it needs with transactions.',
  },
  {
    methods: /^quorumPermission_(add|approve|assign|change|recover|remove|update)[A-Z]/,
    why: "GoQuorum signs permission changes with an account in the node's keystore, and the node has none",
    action: "Call the network's PermissionsInterface contract with eth_sendTransaction, from an administrator account.",
  },
  {
    methods: /^admin_(nodeInfo|peers|peerEvents|datadir|qnodeInfo|qpeers)$/,
    why: "the node's admin API is not exposed to clients",
    action: 'Use net_peerCount and web3_clientVersion, or read status.enode and status.peers of the QuorumNode.',
  },
  {
    methods: /^admin_(exportChain|importChain)$/,
    why: "it reads or writes files in the node's container",
    action: 'Use kubectl quorum export, kubectl quorum backup or kubectl quorum restore.',
  },
  {
    methods: /^admin_/,
    why: "the operator manages the node's peers and listeners",
    action: 'Change the QuorumNode or Consortium resource instead.',
  },
  {
    methods: /^miner_/,
    why: 'the operator configures block production',
    action: 'Set spec.role of the QuorumNode, or the gas settings in spec.geth of the Consortium.',
  },
  {
    methods: /^qlight_/,
    why: 'qlight clients are not supported',
    action: 'Use the gateway of a QuorumNode with role Member.',
  },
  {
    methods: /^(priv|privx|eea)_/,
    why: 'privacy groups are a Besu feature that GoQuorum does not have',
    action: 'Use eth_sendTransaction with privateFor.',
  },
];
