import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';

/**
 * Arguments: a folder, where its copy goes, and the processes that stand still meanwhile. Whatever ends this shell or the copy, they go on.
 */
const SCRIPT = `
from=$1 to=$2 tries=0
shift 2
trap '[ $# -eq 0 ] || kill -CONT "$@"' EXIT
trap 'exit 1' HUP INT TERM
[ $# -eq 0 ] || kill -STOP "$@"
for pid; do
  # a thread stops when the kernel lets it go
  while grep -hs '^State:' /proc/"$pid"/task/*/status | grep -qv '[TtZX] ('; do
    [ $((tries += 1)) -le 1000 ] || { echo "process $pid did not stop" >&2; exit 1; }
    sleep 0.01
  done
done
mkdir -p "$to" && cp -a "$from/." "$to"
`;

/**
 * Copies a folder as it is at one moment: processes that have files open in it stand still meanwhile. They go on also when this process is killed, since another
 * one in a session of its own wakes them, and when that one is.
 */
export async function copyStill(from: string, to: string): Promise<void> {
  const holders = await holdersOf(from);
  try {
    await run('setsid', ['--wait', 'sh', '-c', SCRIPT, 'sh', from, to, ...holders.map(String)]);
  } finally {
    for (const pid of holders) wake(pid);
  }
}

function wake(pid: number): void {
  try {
    process.kill(pid, 'SIGCONT');
  } catch {} // ended meanwhile
}

/** Processes with files open in a folder: known by device and inode, since a container has other paths. */
async function holdersOf(folder: string): Promise<number[]> {
  const inside = (await readdir(folder, { recursive: true })).map((name) => join(folder, name));
  const files = new Set((await Promise.all(inside.map(fileId))).filter((id) => id !== undefined));
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const holds = await Promise.all(
    pids.map(async (pid) => {
      const open = await readdir(`/proc/${pid}/fd`).catch(() => []); // ended meanwhile
      const ids = await Promise.all(open.map((name) => fileId(`/proc/${pid}/fd/${name}`)));
      return ids.some((id) => id !== undefined && files.has(id));
    }),
  );
  return pids.filter((pid, index) => holds[index] && pid !== process.pid);
}

/** Undefined for what is no file, or is gone. */
async function fileId(path: string): Promise<string | undefined> {
  const found = await stat(path, { bigint: true }).catch(() => undefined);
  return found?.isFile() ? `${found.dev} ${found.ino}` : undefined;
}
