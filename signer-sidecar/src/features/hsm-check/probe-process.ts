import { spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { CheckStep } from '@quorum-operator/common/contracts/signer-check.ts';
import type { Emit, ProbeEvent, ProbeTask } from './probe-messages.ts';

const OUTPUT_CHARACTERS = 400;
/** Node.js starts slowly on a busy host, and that is not the module's fault. */
const START_MS = 60_000;

export interface ProbeEnd {
  /** Absent when the probe finished its task. */
  readonly died?: { readonly step: CheckStep; readonly message: string };
  /** The tail of the module's output. It may contain the PIN if the probe logged in. */
  readonly output: string;
}

/**
 * Runs a task in a child process, so that a module's crash or hang affects only that process.
 * @param callMs deadline of each call
 */
export function runProbeProcess(
  task: ProbeTask,
  environment: Readonly<Record<string, string>>,
  callMs: number,
  onEvent: Emit,
): Promise<ProbeEnd> {
  const child = spawn(process.execPath, entry(), {
    env: environment,
    cwd: '/',
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
  });
  let at: { step: CheckStep; call: string } = { step: 'load', call: 'start-up' };
  let [output, done, hung] = ['', false, false];
  const kill = (): void => {
    hung = true;
    child.kill('SIGKILL');
  };
  let deadline = setTimeout(kill, START_MS);
  child.stdin.on('error', () => undefined).end(JSON.stringify(task));
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-OUTPUT_CHARACTERS);
    });
  }
  createInterface({ input: child.stdio[3] as Readable }).on('line', (line) => {
    const event = JSON.parse(line) as ProbeEvent;
    clearTimeout(deadline);
    deadline = setTimeout(kill, callMs);
    if (event.kind === 'begin') at = event;
    done ||= event.kind === 'done';
    onEvent(event);
  });
  // A helper that the module forked may keep the pipes open.
  child.on('exit', () => setTimeout(() => child.stdio.map((stream) => stream?.destroy()), 2_000).unref());
  return new Promise((resolve, reject) => {
    child.on('error', reject).on('close', (code, signal) => {
      clearTimeout(deadline);
      const how = hung ? `did not respond within ${callMs / 1000} s` : `crashed (${signal ?? `exit code ${code}`})`;
      const died = { step: at.step, message: `The module ${how} during ${at.call}.` };
      resolve({ ...(done ? {} : { died }), output: output.replace(/\s+/g, ' ').trim() });
    });
  });
}

/** Returns ldd-style output, without running module code. Unlike dlopen, the loader lists every missing library. */
export function traceLibraries(modulePath: string, environment: Readonly<Record<string, string>>): string {
  const env = { ...environment, LD_TRACE_LOADED_OBJECTS: '1', LD_PRELOAD: modulePath };
  const { stdout, stderr } = spawnSync(process.execPath, ['--version'], { env, encoding: 'utf8', timeout: START_MS });
  return `${stdout}\n${stderr}`;
}

function entry(): string[] {
  const sibling = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
  return import.meta.url.endsWith('.ts') ? [sibling('./probe-main.ts')] : [sibling('./main.mjs'), 'hsm-probe'];
}
