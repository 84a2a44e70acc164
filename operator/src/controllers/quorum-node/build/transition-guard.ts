import {
  CONFIG_PREFIX,
  HASH_OF_BLOCK_0,
  LAST_BLOCK,
  NUMBER_PREFIX,
  TEXT_FUNCTION,
  TRANSITIONS_FUNCTION,
} from '../../../domain/chain-data/script.ts';
import { type ForkRecord, isDecided } from '../../../domain/consensus/forks.ts';
import type { GenesisReading } from '../../../domain/gateway/inputs.ts';
import { gethPaths } from './geth-flags.ts';

/** Key of ConfigMap `<node>-peers`. It is not part of the pod template, so a new outcome restarts no node. */
const TRANSITIONS_FILE = 'transitions';

/**
 * Builds the input of `transitionGuard`: one line with the current configHash, the first block whose transition is
 * undecided, and the blocks of all known transitions.
 */
export function transitionsFile(
  genesis: Pick<GenesisReading, 'configHash' | 'effective'> | undefined,
  records: readonly ForkRecord[] = [],
): Record<string, string> {
  if (records.length === 0) return {};
  const undecided = records.find((record) => !isDecided(record))?.block ?? Number.MAX_SAFE_INTEGER;
  const known = [...(genesis?.effective?.config.transitions ?? []), ...records].map(({ block }) => block);
  return { [TRANSITIONS_FILE]: `${[genesis?.configHash ?? 'unknown', undecided, ...new Set(known)].join(' ')}\n` };
}

/**
 * Builds the shell command that precedes `geth init`, whose arguments are in "$@". Only the pod knows the height of its
 * volume at that moment, and geth's own check is no help: it accepts a first transition in the past, and never lets go
 * of a past one. See ADR 0061.
 *
 * 1. The stored configuration stays if the pod's genesis is outdated, or if the volume has the block of an undecided
 *    transition.
 * 2. Otherwise the pod's genesis is right for every block on the volume. If geth refuses it, the stored configuration is
 *    deleted first, unless it has a transition that the Consortium does not know. Blocks and state are not touched.
 *
 * @param folder mount of ConfigMap `<node>-peers`
 */
export function transitionGuard(folder: string): string {
  const db = `geth --datadir ${gethPaths.data} --cache 16 --verbosity 1 db`;
  return `if [ -e ${folder}/${TRANSITIONS_FILE} ]; then
read -r current undecided known < ${folder}/${TRANSITIONS_FILE}
get() { ${db} get "$1" | sed -n 's/^key 0x[0-9a-f]*: 0x//p'; }
${TEXT_FUNCTION}
${TRANSITIONS_FUNCTION}
head=$(get "${NUMBER_PREFIX}$(get ${LAST_BLOCK})")
[ -n "$head" ] || { echo 'Fatal: cannot read the height of the chain data' >&2; exit 1; }
head=$(printf %d "0x$head")
key=${CONFIG_PREFIX}$(get ${HASH_OF_BLOCK_0})
stored=$(get "$key" | text)
if [ "$head" -gt 0 ] && [ -n "$stored" ]; then
  if [ "$head" -ge "$undecided" ] || [ "$(cat ${gethPaths.genesis}/configHash)" != "$current" ]; then
    echo "Keeping the stored transitions at block $head"
    exit 0
  fi
  if geth "$@" 2>&1 | grep -q 'mismatching .*transitions'; then
    for block in $(transitions "$stored" | grep -o '"block":[0-9]*' | cut -d : -f 2); do
      case " $known " in *" $block "*) ;; *)
        echo "Fatal: the chain data has a transition at block $block that the Consortium lacks" >&2
        exit 1
      esac
    done
    echo "Replacing the stored transitions at block $head"
    ${db} delete "$key"
  fi
fi
fi`;
}
