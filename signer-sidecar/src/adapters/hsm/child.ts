import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { spareSessions } from './sessions.ts';
import { softHsmConfigFile } from './softhsm.ts';
import type { HsmOptions } from './types.ts';

/** libuv threads in addition to one per session, so that file I/O does not wait for the HSM. */
const SPARE_THREADS = 2;
/** libuv's maximum pool size. */
const MAX_THREADS = 1024;

/**
 * Heap sizes in MiB and V8 helper threads (see the Dockerfile). The HSM process holds little data, and shares the pod's
 * memory and cores with the gateway.
 */
const LIMITS = ['--max-semi-space-size=4', '--max-old-space-size=96', '--v8-pool-size=1'];

export interface HsmChild {
  readonly process: ChildProcess;
  readonly channel: Socket;
}

/**
 * Spawns the HSM process with one socket to the gateway. It inherits no environment and has no sensitive arguments.
 * libuv's thread pool size is set here, because it can only come from the environment.
 */
export function spawnHsmChild(options: HsmOptions, onOutput: (line: string) => void): HsmChild {
  const env: Record<string, string> = {
    MALLOC_ARENA_MAX: '2', // a 64 MB arena per thread would exceed the pod's memory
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
 * Sizes the thread pool. SoftHSM computes in-process and never blocks, so it gets one thread per core, counting the
 * main thread (see SigningPool). More threads would compete, and each wake-up with cold CPU caches costs 5% of a
 * signature.
 */
function threadsFor({ sessions, softhsm }: HsmOptions): number {
  if (softhsm !== undefined) return Math.max(1, Math.min(sessions, availableParallelism() - 1));
  return Math.min(MAX_THREADS, sessions + spareSessions(sessions) + SPARE_THREADS);
}

/** From source, the worker is a sibling TypeScript file. In the image, it is a subcommand of the bundle. */
function entry(): string[] {
  const here = fileURLToPath(import.meta.url);
  if (here.endsWith('.ts')) return [fileURLToPath(new URL('./worker-main.ts', import.meta.url))];
  return [fileURLToPath(new URL('./main.mjs', import.meta.url)), 'hsm-worker'];
}
