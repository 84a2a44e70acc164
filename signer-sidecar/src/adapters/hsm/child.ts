import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { spareSessions } from './sessions.ts';
import { softHsmConfigFile } from './softhsm.ts';
import type { HsmOptions } from './types.ts';

/** Threads of libuv's pool beyond one a session: file reads and the like must not wait for the HSM. */
const SPARE_THREADS = 2;
/** The most that libuv takes. */
const MAX_THREADS = 1024;

/** The HSM process holds little, and shares the pod's memory and cores with the gateway. MiB, and threads that help V8 (see the Dockerfile). */
const LIMITS = ['--max-semi-space-size=4', '--max-old-space-size=96', '--v8-pool-size=1'];

export interface HsmChild {
  readonly process: ChildProcess;
  readonly channel: Socket;
}

/**
 * Starts the HSM process with an environment of its own (no variables of ours, no arguments that tell anything) and one
 * socket to it. The size of libuv's thread pool is only taken from the environment, so it is set here.
 */
export function spawnHsmChild(options: HsmOptions, onOutput: (line: string) => void): HsmChild {
  const env: Record<string, string> = {
    MALLOC_ARENA_MAX: '2', // an arena of 64 MB for each of so many threads is too much for a pod
    ...options.environment,
    UV_THREADPOOL_SIZE: String(threadsFor(options)),
  };
  if (options.softhsm !== undefined) env.SOFTHSM2_CONF = softHsmConfigFile(options.softhsm.directory);
  const child = spawn(process.execPath, [...LIMITS, ...entry()], {
    env,
    cwd: '/',
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
  });
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    for (const line of text.split('\n')) if (line !== '') onOutput(line.slice(0, 500));
  });
  return { process: child, channel: child.stdio[3] as Socket };
}

/**
 * SoftHSM computes in this process and waits for nobody: a thread for each processor, of which the main one is one (see SigningPool).
 * More would take turns, and each that is woken with nothing of its own left in the processor's caches costs a twentieth of a signature.
 */
function threadsFor({ sessions, softhsm }: HsmOptions): number {
  if (softhsm !== undefined) return Math.max(1, Math.min(sessions, availableParallelism() - 1));
  return Math.min(MAX_THREADS, sessions + spareSessions(sessions) + SPARE_THREADS);
}

/** In source this module is a TypeScript file beside the worker; in the image all is one bundle with subcommands. */
function entry(): string[] {
  const here = fileURLToPath(import.meta.url);
  if (here.endsWith('.ts')) return [fileURLToPath(new URL('./worker-main.ts', import.meta.url))];
  return [here, 'hsm-worker'];
}
