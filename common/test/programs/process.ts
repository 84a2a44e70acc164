import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { poll } from '../until.ts';

export interface RunOptions {
  input?: string | Buffer;
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  /** The command is killed after this time. Default: no limit. */
  timeoutMs?: number;
  /** Resolve with a nonzero exit code instead of throwing. */
  allowFailure?: boolean;
  signal?: AbortSignal;
}

export interface RunResult {
  stdout: string;
  stderr: string;
  code: number;
}

export class CommandError extends Error {
  readonly result: RunResult;

  constructor(command: string, args: readonly string[], result: RunResult, timeoutMs?: number) {
    const line = [command, ...args].join(' ').slice(0, 300);
    const how = timeoutMs === undefined ? `ended with code ${result.code}` : `did not end within ${timeoutMs / 1000} s`;
    super(`${line} ${how}: ${(result.stderr || result.stdout).trim().slice(-2000)}`);
    this.name = 'CommandError';
    this.result = result;
  }
}

export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: options.env,
      signal: options.signal,
      stdio: [options.input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    });
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    let late = false;
    const timer = options.timeoutMs
      ? setTimeout(() => {
          late = true;
          child.kill('SIGKILL');
        }, options.timeoutMs)
      : undefined;
    child.stdout?.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr?.on('data', (chunk: Buffer) => stderr.push(chunk));
    child.on('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.on('close', (code) => {
      clearTimeout(timer);
      const result = {
        stdout: Buffer.concat(stdout).toString(),
        stderr: Buffer.concat(stderr).toString(),
        code: code ?? 137,
      };
      if (late) reject(new CommandError(command, args, result, options.timeoutMs));
      else if (result.code !== 0 && !options.allowFailure) reject(new CommandError(command, args, result));
      else resolve(result);
    });
    // Ignore a broken pipe: if a program exits without reading its input, only its exit code matters.
    child.stdin?.on('error', () => {});
    child.stdin?.end(options.input);
  });
}

/** A pid with its start time, which distinguishes the process from a later one that reuses the pid. */
export interface ProcessIdentity {
  pid: number;
  /** Clock ticks since boot (field 22 of /proc/pid/stat). Empty on systems without /proc. */
  startTime: string;
}

/** The command name in a /proc/pid/stat line may contain spaces and parentheses. */
export function parseStat(line: string): { state: string; startTime: string } {
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
  return { state: fields[0] ?? '', startTime: fields[19] ?? '' };
}

/** Returns undefined for a missing process or a zombie. `proc` is the procfs root. */
export function identify(pid: number, proc = '/proc'): ProcessIdentity | undefined {
  try {
    const { state, startTime } = parseStat(readFileSync(join(proc, String(pid), 'stat'), 'utf8'));
    return state === 'Z' || state === 'X' ? undefined : { pid, startTime };
  } catch {
    if (process.platform === 'linux') return undefined;
  }
  try {
    process.kill(pid, 0);
    return { pid, startTime: '' };
  } catch {
    return undefined;
  }
}

export function isAlive(identity: ProcessIdentity, proc = '/proc'): boolean {
  return identify(identity.pid, proc)?.startTime === identity.startTime;
}

/** Sends SIGKILL to the identified process if it is still running, and waits up to 10 s for it to exit. */
export async function killProcess(identity: ProcessIdentity): Promise<void> {
  if (!isAlive(identity)) return;
  process.kill(identity.pid, 'SIGKILL');
  await poll(() => !isAlive(identity), { timeoutMs: 10_000, everyMs: 20, what: `end of process ${identity.pid}` });
}

/** Returns PATH plus the sbin and Go directories, which a user's PATH often lacks. */
export function searchPath(environment: NodeJS.ProcessEnv = process.env): string {
  const parts = (environment.PATH ?? '').split(delimiter).filter(Boolean);
  for (const extra of ['/usr/local/sbin', '/usr/sbin', '/sbin', '/usr/local/go/bin']) {
    if (!parts.includes(extra)) parts.push(extra);
  }
  return parts.join(delimiter);
}

export async function findProgram(name: string): Promise<string | undefined> {
  for (const directory of searchPath().split(delimiter)) {
    const path = join(directory, name);
    try {
      await access(path, constants.X_OK);
      return path;
    } catch {}
  }
  return undefined;
}
