import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';

/** Fields of /proc/<pid>/stat. */
interface ProcessStat {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
  /** User plus system time, with a resolution of one clock tick (10 ms on Linux). */
  readonly cpuSeconds: number;
  /** CPU time of the children that have exited. */
  readonly exitedCpuSeconds: number;
}

let ticksPerSecond: number | undefined;

function readStat(pid: number): ProcessStat | undefined {
  ticksPerSecond ??= Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }));
  let line: string;
  try {
    line = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    return undefined; // the process has exited
  }
  // The command name is in parentheses, and may itself contain spaces and parentheses.
  const close = line.lastIndexOf(')');
  const fields = line.slice(close + 2).split(' ');
  const cpuSeconds = (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
  const exitedCpuSeconds = (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
  const command = line.slice(line.indexOf('(') + 1, close);
  return { pid, parent: Number(fields[1]), command, cpuSeconds, exitedCpuSeconds };
}

/** User plus system CPU time, or 0 if the process has exited. */
export function cpuSeconds(pid: number): number {
  return readStat(pid)?.cpuSeconds ?? 0;
}

export function descendants(ancestor: number, command?: string): number[] {
  const all = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => readStat(Number(name)) ?? []);
  const below = new Set([ancestor]);
  for (let grown = true; grown; ) {
    const found = all.filter(({ pid, parent }) => below.has(parent) && !below.has(pid));
    for (const { pid } of found) below.add(pid);
    grown = found.length > 0;
  }
  return all
    .filter(({ pid }) => pid !== ancestor && below.has(pid))
    .filter((facts) => command === undefined || facts.command === command)
    .map(({ pid }) => pid);
}

export function cpuSecondsOf(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
}

/** CPU time of processes and their descendants, including exited ones such as Postgres's autovacuum workers. */
export function treeCpuSeconds(...ancestors: number[]): number {
  return ancestors
    .flatMap((pid) => [pid, ...descendants(pid)])
    .flatMap((pid) => readStat(pid) ?? [])
    .reduce((sum, facts) => sum + facts.cpuSeconds + facts.exitedCpuSeconds, 0);
}

/**
 * CPU time of a process with one thread and of its children, such as Postgres, to the nanosecond. Only children that have
 * exited are counted in clock ticks.
 */
export function preciseCpuMs(parent: number): number {
  const children = readFileSync(`/proc/${parent}/task/${parent}/children`, 'utf8').split(' ').filter(Boolean);
  const msOf = (pid: string | number): number => {
    try {
      return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6;
    } catch {
      return 0; // the child has exited since it was listed
    }
  };
  return (
    [parent, ...children].reduce<number>((sum, pid) => sum + msOf(pid), 0) + readStat(parent)!.exitedCpuSeconds * 1e3
  );
}

/** Memory of a process and its descendants. A shared page is divided among the processes that map it. */
export function treeMemoryMib(ancestor: number): number {
  const kibOf = (pid: number): number => {
    try {
      return Number(/^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? 0);
    } catch (error) {
      if (pid === ancestor) throw error;
      return 0; // a child, such as a Postgres backend, has exited since it was listed
    }
  };
  return [ancestor, ...descendants(ancestor)].reduce((sum, pid) => sum + kibOf(pid) / 1024, 0);
}

export function residentMib(pid: number): number {
  const match = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(match?.[1] ?? Number.NaN) / 1024;
}

/** Counts a process's established TCP connections to a port. */
export function connectionsTo(pid: number, port: number): number {
  const portHex = port.toString(16).toUpperCase().padStart(4, '0');
  const inodes = new Set<string>();
  for (const table of ['tcp', 'tcp6']) {
    const [, ...rows] = readFileSync(`/proc/${pid}/net/${table}`, 'utf8').trim().split('\n');
    for (const row of rows) {
      const [, , remote, state, , , , , , inode] = row.trim().split(/\s+/);
      if (state === '01' && remote!.endsWith(`:${portHex}`)) inodes.add(inode!);
    }
  }
  const descriptors = readdirSync(`/proc/${pid}/fd`).map((name) => {
    try {
      return readlinkSync(join(`/proc/${pid}/fd`, name));
    } catch {
      return ''; // closed since it was listed
    }
  });
  return descriptors.filter((target) => inodes.has(/^socket:\[(\d+)\]$/.exec(target)?.[1] ?? '')).length;
}
