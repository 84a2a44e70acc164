/** What the move does with each flag of GoQuorum 24.4.1, and with common flags of earlier releases and forks. */

export interface FlagRule {
  /**
   * `field`: becomes the Consortium field in `detail`. `copied`: goes to `spec.extraArgs`. `replaced`: the operator
   * provides the same in its own way. The others are dropped, and `detail` is the consequence.
   */
  readonly kind: 'field' | 'copied' | 'replaced' | 'dropped' | 'warning' | 'blocker';
  readonly detail: string;
}

const STAY = 'Leave this node in place with --stay.';

/** The first pattern that matches the whole name applies. */
const RULES: readonly (readonly [pattern: string, kind: FlagRule['kind'], detail: string])[] = [
  ['networkid', 'field', 'spec.networkId'],
  ['istanbul.blockperiod', 'field', 'spec.geth.blockPeriodSeconds, unless the genesis sets the period'],
  ['istanbul.requesttimeout', 'field', 'spec.geth.requestTimeoutSeconds, unless the genesis sets the timeout'],
  ['miner.gastarget', 'field', 'spec.geth.gasTarget'],
  ['miner.gaslimit', 'field', 'spec.geth.gasLimit'],
  ['miner.gasprice', 'field', 'spec.geth.minGasPrice'],
  ['rpc.gascap', 'field', 'spec.geth.rpcGasCap'],
  ['rpc.txfeecap', 'field', 'spec.geth.rpcTxFeeCap'],
  ['rpc.allow-unprotected-txs', 'field', 'spec.geth.allowUnprotectedTransactions'],
  ['vm.calltimeout|rpc.evmtimeout', 'field', 'spec.geth.callTimeoutSeconds'],
  ['ptm.timeout', 'field', 'spec.geth.tesseraTimeoutSeconds, which is 15 to 3600'],
  ['revertreason', 'field', 'spec.geth.revertReasons'],
  ['allowedfutureblocktime', 'field', 'spec.geth.allowedFutureBlockTimeSeconds'],

  ['txpool.journal|cache.trie.journal', 'dropped', 'the journal starts empty, in the data directory.'],
  [
    'txpool.*|gpo.*|txlookuplimit|authorizationlist|privatetriecache.enable|maxpendpeers|snapshot|cache.preimages|cache.noprefetch',
    'copied',
    'spec.extraArgs',
  ],
  [
    'cache|cache.*',
    'dropped',
    "moved nodes use a cache of 128 MB. For more, raise the node's memory in spec.resources and set --cache in spec.extraArgs.",
  ],

  ['multitenancy', 'blocker', `the operator runs one private state per node. ${STAY}`],
  ['qlight.client', 'blocker', `a qlight client has no complete chain data. ${STAY}`],
  ['override.*', 'blocker', 'moved nodes take forks from the genesis only. Set that fork there on every node.'],
  ['vm.evm|vm.ewasm', 'blocker', `moved nodes use the built-in EVM, which can compute other results. ${STAY}`],
  ['dev|catalyst|mainnet|goerli|rinkeby|ropsten|yolov3|testnet', 'blocker', 'this is not a QBFT or IBFT node.'],
  ['qlight.server', 'warning', 'moved nodes do not serve qlight clients. Point the clients to another node first.'],
  [
    'unlock',
    'warning',
    'moved nodes have no keystore, so eth_sendTransaction stops working for these accounts. Keep the keystore files. Sign in the application, or import the keys into the HSM (docs/hsm.md).',
  ],
  ['signer', 'warning', 'moved nodes do not use Clef. Sign in the application or with an HsmSigner (docs/hsm.md).'],
  [
    'plugins',
    'warning',
    'moved nodes load no plugins. The gateway replaces the security plugin (spec.rpc.issuers), and an HsmSigner replaces account plugins.',
  ],
  [
    'privacymarker.enable',
    'warning',
    'moved nodes process privacy marker transactions but send standard private transactions.',
  ],
  [
    'permissioned',
    'warning',
    'old nodes admit peers by node ID. Moved nodes keep their IDs. Add any new node to permissioned-nodes.json, and pass that file as --static-nodes so that moved nodes admit its offline peers.',
  ],
  [
    'netrestrict',
    'warning',
    "old nodes refuse connections from other ranges. Add the cluster's egress addresses on every old node first.",
  ],
  [
    'gcmode',
    'warning',
    'moved nodes run in archive mode. They keep the state of every new block, so the volume grows faster. A Member can set spec.gcMode to Full.',
  ],
  [
    'syncmode',
    'warning',
    'moved nodes use full sync. A node without data executes every block, and a node that was synced in another mode has no state or private transactions from before that sync.',
  ],
  [
    'datadir.ancient',
    'warning',
    'its old blocks are outside the default location. After you stop a node, copy that directory to geth/chaindata/ancient in its volume.',
  ],

  [
    'ptm.*',
    'dropped',
    'a Member connects to its TesseraNode over mutual TLS, with a dial timeout of 5 s and default buffers. A Validator has no Tessera.',
  ],
  [
    'immutabilitythreshold',
    'dropped',
    'new blocks move to the ancient directory after the default of 3162240 blocks. Blocks that are already there stay readable.',
  ],
  ['graphql|graphql.*', 'dropped', 'the gateway serves no GraphQL. Clients must use JSON-RPC.'],
  [
    'bootnodes*|v5disc|discovery.dns',
    'dropped',
    'moved nodes use no discovery. They connect only to the nodes that the Consortium lists.',
  ],
  [
    'ethstats|metrics.influxdb*|metrics.expensive',
    'dropped',
    'moved nodes push no statistics and collect the standard metrics only. Prometheus reads them from the gateway.',
  ],
  ['light.*|ulc.*|lightserv|lightpeers', 'dropped', 'moved nodes serve no light clients.'],
  ['exec|preload|jspath', 'dropped', 'moved nodes have no console and run no scripts.'],
  ['exitwhensynced', 'dropped', 'moved nodes keep running after they have synced.'],
  ['usb|pcscdpath', 'dropped', 'moved nodes use no hardware wallets. Sign with an HsmSigner (docs/hsm.md).'],
  ['miner.extradata', 'dropped', 'blocks of moved validators carry the default vanity data.'],

  ['config', 'replaced', 'the file was not read'],
  ['datadir', 'replaced', "the node's volume"],
  ['datadir.minfreedisk', 'replaced', 'geth stops below 512 MB of free space'],
  ['nodekey|nodekeyhex', 'replaced', 'Secret NODE-nodekey'],
  ['port|nat|nodiscover|identity', 'replaced', "the node's Service and spec.exposure; discovery is off"],
  ['maxpeers', 'replaced', 'moved nodes dial up to 1,024 peers'],
  ['mine|miner.threads', 'replaced', 'every node in the validator set seals'],
  ['miner.recommit', 'replaced', 'always 10m'],
  ['miner.etherbase', 'replaced', 'no effect, because QBFT and IBFT use the address of the node key'],
  [
    'http|http.*|ws|ws.*|ws(addr|port|api|origins)|rpc|rpc(addr|port|api|corsdomain|vhosts)|ipcdisable|ipcpath',
    'replaced',
    'clients use the gateway, with TLS and a token (spec.rpc); it has no IPC, personal or miner API',
  ],
  ['keystore|password|allow-insecure-unlock|lightkdf|nousb', 'replaced', 'moved nodes have no keystore'],
  ['metrics|metrics.addr|metrics.port', 'replaced', 'the gateway serves the metrics'],
  ['verbosity|vmodule|log.*|debug|backtrace|emitcheckpoints', 'replaced', 'JSON logs at spec.logging.verbosity'],
  [
    'pprof*|(mem|block)profilerate|cpuprofile|trace|vmdebug',
    'replaced',
    'moved nodes record no profiles or debug data',
  ],
  ['qlight.*|plugins.*', 'replaced', 'moved nodes use neither qlight nor plugins'],
  [
    'raft*|ethash.*|fakepow|dev.period|miner.notify*|miner.noverify|nocompaction|bloomfilter.size|rpcclit*',
    'replaced',
    'no effect on a running QBFT or IBFT node',
  ],
];

const PATTERNS = RULES.map(([pattern, kind, detail]) => ({
  pattern: new RegExp(`^(${pattern.replaceAll('.', '\\.').replaceAll('*', '.*')})$`),
  rule: { kind, detail },
}));

/** Returns undefined for a flag that GoQuorum 24.4.1 does not have. */
export const ruleOf = (name: string): FlagRule | undefined => PATTERNS.find(({ pattern }) => pattern.test(name))?.rule;
