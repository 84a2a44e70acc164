/** Loaded into a gateway with `--import`. Appends the CPU time of each long turn of the event loop to a file. */
import { appendFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const MIN_MS = 10;
const file = new URL(import.meta.url).searchParams.get('file')!;

/** Unlike the clock, the thread's CPU time does not count other programs on a busy host. */
function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

let last = cpuMs();
if (isMainThread)
  setInterval(() => {
    const now = cpuMs();
    if (now - last >= MIN_MS) appendFileSync(file, `${Math.round(now - last)}\n`);
    last = now;
  }, 2).unref();
