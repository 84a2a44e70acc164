export const NO_CORE_DUMPS = 'ulimit -c 0 && echo 0 > /proc/self/coredump_filter';

/**
 * Builds a container `command` that disables core dumps and then execs the program, so that the program receives
 * SIGTERM. A pod spec cannot set RLIMIT_CORE. A host that pipes cores to a collector ignores the limit, but the
 * inherited coredump filter of 0 keeps memory out of such a dump. If either step fails, the container does not start.
 * Pass the program's arguments in the container's `args`.
 */
export function hardenedCommand(program: string, before: readonly string[] = []): string[] {
  const script = [NO_CORE_DUMPS, ...before, `exec ${program} "$@"`].join(' && ');
  return ['/bin/sh', '-c', script, program];
}
