import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';

/** Arguments: source folder, target folder, and the pids to pause. They resume however the script exits. */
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
 * Takes a point-in-time copy of a folder by pausing the processes that have files open in it. They resume even if this
 * process or the copying shell is killed, because each wakes them independently.
 */
export async function copyPaused(from: string, to: string): Promise<void> {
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
  } catch {} // already exited
}

/** Finds processes with open files in a folder. Matches by device and inode, because containers see other paths. */
async function holdersOf(folder: string): Promise<number[]> {
  const inside = (await readdir(folder, { recursive: true })).map((name) => join(folder, name));
  const files = new Set((await Promise.all(inside.map(fileId))).filter((id) => id !== undefined));
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const holds = await Promise.all(
    pids.map(async (pid) => {
      const open = await readdir(`/proc/${pid}/fd`).catch(() => []); // already exited
      const ids = await Promise.all(open.map((name) => fileId(`/proc/${pid}/fd/${name}`)));
      return ids.some((id) => id !== undefined && files.has(id));
    }),
  );
  return pids.filter((pid, index) => holds[index] && pid !== process.pid);
}

async function fileId(path: string): Promise<string | undefined> {
  const found = await stat(path, { bigint: true }).catch(() => undefined);
  return found?.isFile() ? `${found.dev} ${found.ino}` : undefined;
}
