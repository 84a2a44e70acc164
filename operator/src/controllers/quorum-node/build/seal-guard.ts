/**
 * Keeps geth from sealing below the Consortium's highest block (docs/adr/0063). The guard is in the pod, because a
 * StatefulSet replaces a pod and its claim without the operator.
 */

import { LAST_BLOCK, NUMBER_PREFIX, READ_KEY_FUNCTION } from '../../../domain/chain-data/script.ts';
import { type GethFlagOptions, gethPaths } from './geth-flags.ts';

const PREFIX = 'seal-from-';

/**
 * Builds the entry of ConfigMap `<node>-peers` that holds the height. The height is in the file's name, because geth's
 * JavaScript can read a file only by running it, and whoever edits a ConfigMap must not run code beside the node key.
 */
export function sealFromFile(height: number): Record<string, string> {
  return { [`${PREFIX}${height}`]: '' };
}

/**
 * Returns whether a pod's files changed in nothing but a higher height. A running geth does not need that change: the
 * guard reads the height at the start, and afterwards waits only for a lower one.
 */
export function onlyHeightRose(before: Record<string, string> = {}, after: Record<string, string> = {}): boolean {
  const height = (files: object): number =>
    Number(
      Object.keys(files)
        .find((name) => name.startsWith(PREFIX))
        ?.slice(PREFIX.length),
    );
  const isKept = (name: string): boolean => name.startsWith(PREFIX) || before[name] === after[name];
  return height(after) > height(before) && Object.keys({ ...before, ...after }).every(isKept);
}

/**
 * Runs inside geth, and starts the miner in one of three cases. During a sync, geth defers that until the sync ends.
 * - The node has reached `height`.
 * - It has received a block that was sealed after its start, so the network runs without it.
 * - The user confirmed a loss, and the operator lowered the height to this node's head. Opening `<file>/` reads
 *   nothing, and fails with "not a directory" only if the file exists.
 *
 * The timer is never cleared, because geth exits when no timer is left.
 */
const SCRIPT = [
  'var first = eth.blockNumber, started = Date.now() / 1000, held = true;',
  'function exists(file) { try { loadScript(file + "/") } catch (error) { return /not a directory/.test(error) } }',
  'function check() {',
  'var head = held && eth.getBlock("latest");',
  'if (!head) return;',
  `held = !(head.number >= height || (head.number > first && head.timestamp > started) || exists(peers + "/${PREFIX}" + head.number));`,
  'if (!held) miner.start(1) }',
  'check(); setInterval(check, 250)',
].join(' ');

/**
 * Builds the shell commands that precede `exec geth "$@"`. They change nothing if the volume has the height. Otherwise,
 * or if its head cannot be read, geth starts without mining and runs SCRIPT. That is not the normal start, because a
 * geth that does not mine drops every validator that sends it a consensus message, and redials only after 30 s.
 */
export function sealGuard({ gcMode }: Pick<GethFlagOptions, 'gcMode'>): string[] {
  // In full mode, geth may fall back from the stored head to an earlier block when it starts.
  const storedHead = [
    'cd /tmp',
    'SCRATCH=.',
    READ_KEY_FUNCTION,
    'mkdir -p head/geth',
    `ln -sfn ${gethPaths.data}/geth/chaindata head/geth/lightchaindata`,
    `last=$(read_key head ${LAST_BLOCK})`,
    '[ -n "$last" ]',
    `head=$(read_key head "${NUMBER_PREFIX}$last")`,
    '[ "$((0x0$head))" -ge "$height" ]',
  ];
  const isReached = gcMode === 'Full' ? 'false' : `( ${storedHead.join(' && ')} )`;
  const hold = [
    `printf 'var height = %s, peers = "%s"; %s' "$height" ${gethPaths.peers} '${SCRIPT}' > /tmp/seal-guard.js`,
    'set -- "$@" --mine=false js /tmp/seal-guard.js',
  ];
  return [
    `for file in ${gethPaths.peers}/${PREFIX}*; do height=\${file##*-}; done`,
    'case $height in ""|*[!0-9]*) height=0; esac',
    `{ [ "$height" = 0 ] || ${isReached} || { ${hold.join(' && ')}; }; }`,
  ];
}
