import type { GethSettings } from '@quorum-operator/common/api/geth.ts';
import { ports } from '@quorum-operator/common/base/names.ts';

export const gethPaths = {
  data: '/data',
  genesis: '/config/genesis',
  peers: '/config/peers',
  nodekey: '/secrets/nodekey',
  /** In-memory copy of the node key, without the byte order mark or whitespace that its Secret may have. */
  cleanNodekey: '/secrets/nodekey-clean',
  /** Empty and read-only, so geth can never hold an account. */
  keystore: '/keystore',
  ptmTls: '/secrets/ptm-tls',
} as const;

export interface GethFlagOptions {
  readonly chainId: number;
  /** Defaults to `chainId`. */
  readonly networkId?: number | undefined;
  readonly settings?: GethSettings | undefined;
  readonly cleanNodeKey?: boolean | undefined;
  /** Block gas limit of the genesis, decimal string. */
  readonly gasLimit: string;
  /** From 0 (silent) to 5 (most detailed). */
  readonly verbosity: number;
  /** IP address at which peers outside the cluster reach the node. */
  readonly externalAddress?: string | undefined;
  /** Tessera's Q2T URL, as `https://host:port`. */
  readonly tesseraUrl?: string | undefined;
  readonly extraArgs?: readonly string[] | undefined;
  /** Defaults to Archive. */
  readonly gcMode?: 'Archive' | 'Full' | undefined;
  /** Adds `debug` to the HTTP API. geth cannot enable one method, but the gateway calls only debug_traceTransaction. */
  readonly tracing?: boolean | undefined;
  /** Serves GraphQL on the loopback HTTP port. A signing gateway reads whole blocks of receipts from it (ADR 0039). */
  readonly graphql?: boolean | undefined;
  /** Adds `quorumPermission` to the HTTP API. The gateway forwards only its reads. */
  readonly permissionApi?: boolean | undefined;
}

/** RPC namespaces served on loopback, to the gateway only. Never add `personal` or `miner`. */
const HTTP_API = 'eth,net,web3,txpool,istanbul,admin';
const WS_API = 'eth,net,web3';

/** Free disk space in MB below which geth shuts down, while it can still flush its in-memory state. */
const MIN_FREE_DISK_MB = 512;

/**
 * geth dials at most a third of this number, static peers included, and has no flag for that ratio. The value is fixed,
 * so that a new member changes no pod. Only connected peers use memory and file descriptors.
 */
const MAX_PEERS = 3 * 1024;

/**
 * Builds geth's arguments. They were tested with GoQuorum 24.4.1, which exits on an unknown flag.
 *
 * - `miner.recommit` exceeds the longest round. At the default of 3 s every new proposal restarts the round timer,
 *   and one dead validator under light load halts the chain.
 * - `gcmode archive`: otherwise, killing all validators at once rewrites finalized blocks.
 * - `mine` on every node: harmless on a non-validator, and a node that is voted in needs no restart.
 * - `networkid`: without it, geth assumes mainnet and allocates a 4 GiB cache.
 * - `txpool` queues: a restarted validator fetches its peers' pools in random order, and by default keeps only 64
 *   transactions per account behind a nonce gap.
 * - `--nodekey FILE`: without it, geth silently generates a new identity on an empty volume.
 */
export function gethFlags(options: GethFlagOptions): string[] {
  const httpApi = [HTTP_API, options.tracing && 'debug', options.permissionApi && 'quorumPermission']
    .filter(Boolean)
    .join(',');
  return [
    ...['--datadir', gethPaths.data],
    ...['--datadir.minfreedisk', String(MIN_FREE_DISK_MB)],
    ...['--keystore', gethPaths.keystore],
    ...['--nodekey', `${options.cleanNodeKey ? gethPaths.cleanNodekey : gethPaths.nodekey}/nodekey`],
    ...['--networkid', String(options.networkId ?? options.chainId)],
    ...['--port', String(ports.peer)],
    '--nodiscover',
    ...['--maxpeers', String(MAX_PEERS)],
    ...['--nat', options.externalAddress ? `extip:${options.externalAddress}` : 'none'],
    '--permissioned',
    ...['--syncmode', 'full'],
    ...['--gcmode', options.gcMode === 'Full' ? 'full' : 'archive'],
    ...['--cache', '128'],
    '--mine',
    ...['--miner.threads', '1'],
    ...gasFlags(options),
    ...['--miner.recommit', '10m'],
    ...['--txpool.accountqueue', '4096', '--txpool.globalqueue', '4096'],
    '--http',
    ...['--http.addr', '127.0.0.1', '--http.port', String(ports.gethHttp), '--http.api', httpApi],
    ...(options.graphql ? ['--graphql'] : []),
    '--ws',
    ...['--ws.addr', '127.0.0.1', '--ws.port', String(ports.gethWebSocket), '--ws.api', WS_API],
    '--metrics',
    ...['--metrics.addr', '127.0.0.1', '--metrics.port', String(ports.gethMetrics)],
    '--ipcdisable',
    ...['--verbosity', String(options.verbosity)],
    '--log.json',
    ...optionalFlags(options.settings),
    ...tesseraFlags(options.tesseraUrl, options.settings?.tesseraTimeoutSeconds),
    ...(options.extraArgs ?? []),
  ];
}

/**
 * The gas target and ceiling default to the genesis gas limit, which keeps the limit constant. A default is clamped so
 * that it does not cross the other, declared value.
 */
function gasFlags({ gasLimit: ofGenesis, settings = {} }: GethFlagOptions): string[] {
  const { gasTarget, gasLimit, minGasPrice = '0' } = settings;
  return [
    ...['--miner.gasprice', minGasPrice],
    ...['--miner.gastarget', gasTarget ?? (gasLimit && BigInt(gasLimit) < BigInt(ofGenesis) ? gasLimit : ofGenesis)],
    ...['--miner.gaslimit', gasLimit ?? (gasTarget && BigInt(gasTarget) > BigInt(ofGenesis) ? gasTarget : ofGenesis)],
  ];
}

function optionalFlags(settings: GethSettings = {}): string[] {
  const values = {
    '--istanbul.blockperiod': settings.blockPeriodSeconds,
    '--istanbul.requesttimeout': settings.requestTimeoutSeconds && settings.requestTimeoutSeconds * 1000,
    '--rpc.gascap': settings.rpcGasCap,
    '--rpc.txfeecap': settings.rpcTxFeeCap,
    '--vm.calltimeout': settings.callTimeoutSeconds,
    '--allowedfutureblocktime': settings.allowedFutureBlockTimeSeconds,
  };
  return [
    ...Object.entries(values).flatMap(([flag, value]) => (value === undefined ? [] : [flag, String(value)])),
    ...(settings.revertReasons ? ['--revertreason'] : []),
    ...(settings.allowUnprotectedTransactions ? ['--rpc.allow-unprotected-txs'] : []),
  ];
}

/**
 * geth exits if Tessera times out (code 1 at startup, 112 later), and its default timeouts of 5 s and 1 s are too short
 * on a busy host. A refused connection is still detected immediately.
 */
function tesseraFlags(url: string | undefined, timeoutSeconds = 15): string[] {
  if (!url) return [];
  return [
    ...['--ptm.url', url],
    ...['--ptm.timeout', String(timeoutSeconds)],
    ...['--ptm.dialtimeout', '5'],
    ...['--ptm.tls.mode', 'strict'],
    ...['--ptm.tls.rootca', `${gethPaths.ptmTls}/ca.crt`],
    ...['--ptm.tls.clientcert', `${gethPaths.ptmTls}/tls.crt`],
    ...['--ptm.tls.clientkey', `${gethPaths.ptmTls}/tls.key`],
  ];
}
