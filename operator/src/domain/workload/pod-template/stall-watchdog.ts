import type { ContainerStatus } from '@quorum-operator/common/kube/manifests.ts';
import { NO_CORE_DUMPS } from './hardened-command.ts';

/** The exit code of timeout(1). */
const STALLED_EXIT_CODE = 124;

export interface StallLimit {
  /** Period in which the program must read or write 1 MiB. The default outlasts a backup's wait for a gateway. */
  readonly seconds?: number;
  /** File for the reason. Defaults to the container's termination message. */
  readonly report?: string;
}

/**
 * Lists or kills a process and its descendants. Each is stopped before it is killed, so that no new child escapes. A
 * running process first finishes the fork that it has begun, so its children are listed only once it no longer runs.
 */
const FAMILY = `children() { grep -ls "^PPid:.$1\\$" /proc/[0-9]*/status | cut -d/ -f3; }
family() { echo "$1"; for child in $(children "$1"); do family "$child"; done; }
stop() { kill -STOP "$1" && while grep -qs '^State:.R' "/proc/$1/status"; do :; done; }
kill_family() { stop "$1"; for child in $(children "$1"); do kill_family "$child"; done; kill -KILL "$1"; }`;

/** Prints the bytes that the program and its descendants have read and written, through files and sockets. */
const MOVED = `moved() {
  total=0
  for pid in $(family "$work"); do for bytes in $(grep -s '^[rw]char' "/proc/$pid/io" | cut -d' ' -f2); do total=$((total + bytes)); done; done
  echo "$total"
}`;

/**
 * Builds a `command` like `hardenedCommand`, for work that grows with the chain or a database and so can have no
 * deadline. The program is killed after a period without I/O, unless the kernel has no I/O counters. A shell does the
 * watching, because init containers have no probes, and the images of geth and Tessera have no Node.js.
 */
export function watchedCommand(
  program: string,
  before: readonly string[] = [],
  { seconds = 1200, report = '/dev/termination-log' }: StallLimit = {},
): string[] {
  const reason = `no progress: less than 1 MiB was read or written in ${Math.ceil(seconds / 60)} minutes. Check the volumes and connections of the pod`;
  // The kubelet turns `$$` in a command into `$`, so the shell's process ID is written with braces.
  // `end` reads `$!`, because a signal can arrive before the ID of the latest background job is in a variable.
  const script = `${[NO_CORE_DUMPS, ...before].join(' && ')} || exit
${FAMILY}
${MOVED}
end() { trap '' USR1; for pid in $work $!; do kill_family "$pid"; done 2> /dev/null; }
trap 'end; exit 143' TERM
trap 'end; echo "${reason}" >&2; [ ! -e ${report} ] || echo "${reason}" > ${report}; exit ${STALLED_EXIT_CODE}' USR1
${program} "$@" &
work=$!
(
  last=0
  while sleep ${seconds}; do
    now=$(moved)
    [ "$now" -eq 0 ] || [ "$now" -lt "$last" ] || [ $((now - last)) -ge 1048576 ] || kill -USR1 "\${$}"
    last=$now
  done
) > /dev/null 2>&1 &
wait "$work"
code=$?
work=
end
exit "$code"`;
  return ['/bin/sh', '-c', script, program];
}

/** Returns the watchdog's reason if it ended the container. */
export function stallOf(state: ContainerStatus['state']): string | undefined {
  return state?.terminated?.exitCode === STALLED_EXIT_CODE ? state.terminated.message?.trim() : undefined;
}
