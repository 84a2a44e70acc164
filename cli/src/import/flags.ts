/** Maps the old node's geth flags to Consortium fields, `extraArgs` or findings. */
import { posix } from 'node:path';
import { type CommandLine, isSet, unresolvedFlags } from './command-line.ts';
import { blocker, type Finding, unseen, warning } from './finding.ts';

/** Flags that become Consortium fields. */
const DECLARED =
  /^(networkid|istanbul\.(blockperiod|requesttimeout)|miner\.gas(target|limit|price)|rpc\.gascap|revertreason|allowedfutureblocktime)$/;

/** Flags that the operator sets itself, or that have no effect on the chain and its clients. */
const REPLACED =
  /^(config|datadir.*|port|nat|nodiscover|bootnodes|v5disc|nodekey(hex)?|identity|mine|miner\.(threads|recommit|etherbase)|syncmode|gcmode|(http|ws|ipc|pprof|log\.|ptm\.|raft|plugins\.).*|rpc(addr|port|api|corsdomain|vhosts)?|metrics(\.addr|\.port)?|verbosity|vmodule|nousb|emitcheckpoints|password|keystore|allow-insecure-unlock)$/;

/** Flags that are copied to `spec.extraArgs`. `--cache` is not: it must fit the pod's memory limit. */
const COPIED = /^(txpool\.(?!journal).*|gpo\..*|txlookuplimit|authorizationlist|privatetriecache\.enable)$/;

const CONSEQUENCES: readonly (readonly [flag: string, kind: typeof blocker, message: string])[] = [
  ['multitenancy', blocker, 'the operator runs one private state per node. Leave this node in place with --stay.'],
  ['qlight.client', blocker, 'a qlight client has no complete chain data. Leave this node in place with --stay.'],
  ['override.berlin', blocker, 'moved nodes take forks from the genesis only. Set berlinBlock there on every node.'],
  ['qlight.server', warning, 'moved nodes do not serve qlight clients. Point the clients to another node first.'],
  [
    'unlock',
    warning,
    'moved nodes have no keystore, so eth_sendTransaction stops working for these accounts. Keep the keystore files. Sign in the application, or import the keys into the HSM (docs/hsm.md).',
  ],
  ['signer', warning, 'moved nodes do not use Clef. Sign in the application or with an HsmSigner (docs/hsm.md).'],
  [
    'plugins',
    warning,
    'moved nodes load no plugins. The gateway replaces the security plugin (spec.rpc.issuers), and an HsmSigner replaces account plugins.',
  ],
  [
    'privacymarker.enable',
    warning,
    'moved nodes process privacy marker transactions but send standard private transactions.',
  ],
  [
    'permissioned',
    warning,
    'old nodes admit peers by node ID. Moved nodes keep their IDs. Add any new node to permissioned-nodes.json, and pass that file as --static-nodes so that moved nodes admit its offline peers.',
  ],
  [
    'netrestrict',
    warning,
    "old nodes refuse connections from other ranges. Add the cluster's egress addresses on every old node first.",
  ],
];

export function extraArgs(commandLine: CommandLine | undefined): string[] {
  return [...(commandLine?.flags ?? [])]
    .filter(([name, value]) => isCopied(name, value))
    .map(([name, value]) => (value === 'true' ? `--${name}` : `--${name}=${value}`));
}

const isCopied = (name: string, value: string): boolean => COPIED.test(name) && /^[\w.,=]{1,200}$/.test(value);

/** `moves`: whether the node with this command line moves to the cluster. */
export function* flagFindings(commandLine: CommandLine | undefined, moves: boolean): Generator<Finding> {
  const remedy = 'Give /proc/PID/cmdline of the running geth as --command-line.';
  if (!commandLine) {
    yield unseen(
      'command-line',
      `No command line was given. Not checked: unlocked accounts, plugins, multitenancy, the ancient directory, --netrestrict, the minimum gas price, the RPC gas cap, revert reasons and the allowed future block time. ${remedy}`,
    );
    return;
  }
  const { flags, partial } = commandLine;
  const variables = unresolvedFlags(commandLine).filter((name) => DECLARED.test(name));
  if (variables.length > 0) yield unseen('flag-values', `Variables hide the values of ${list(variables)}. ${remedy}`);
  if (flags.has('config'))
    yield unseen('config-file', 'The --config file was not read. Add its settings to the command line file as flags.');
  else if (partial) yield unseen('hidden-flags', `A variable in the command line can contain more flags. ${remedy}`);

  for (const [flag, kind, message] of CONSEQUENCES) {
    if (isSet(commandLine, flag) && (moves || kind === warning))
      yield kind(`flag-${flag}`, `The node runs with --${flag}: ${message}`);
  }
  const ancient = flags.get('datadir.ancient');
  if (ancient && posix.join(ancient, '.') !== posix.join(flags.get('datadir') ?? '', 'geth/chaindata/ancient'))
    yield warning(
      'flag-datadir.ancient',
      'The node runs with --datadir.ancient, so its old blocks are outside the default location. After you stop a node, copy that directory to geth/chaindata/ancient in its volume.',
    );
  const dropped = [...flags]
    .filter(([name, value]) => !DECLARED.test(name) && !REPLACED.test(name) && !isCopied(name, value))
    .map(([name]) => name)
    .filter((name) => !CONSEQUENCES.some(([flag]) => flag === name));
  if (dropped.length > 0)
    yield warning(
      'flags-dropped',
      `These flags are not carried over: ${list(dropped)}. spec.extraArgs of a QuorumNode accepts tuning flags such as --cache.`,
    );
}

const list = (names: readonly string[]): string => names.map((name) => `--${name}`).join(', ');
