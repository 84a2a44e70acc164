/** The process that loads the module for the check. It reads a task from standard input and writes events to descriptor 3. */
import { writeSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import type { Module } from 'graphene-pk11';
import { findSlot, listTokens, openModule } from '../../adapters/hsm/module.ts';
import { checkKeys, checkSeparation } from './key-steps.ts';
import { loginOnce } from './login-step.ts';
import { type Emit, firstLineOf, type ProbeTask, stepsOf } from './probe-messages.ts';

const EVENTS = 3;

export async function runProbe(): Promise<void> {
  const task = (await json(process.stdin)) as ProbeTask;
  // Synchronous: the next call may crash the process.
  const emit: Emit = (event) => writeSync(EVENTS, `${JSON.stringify(event)}\n`);
  const steps = stepsOf(emit, task.kind === 'token' ? task.role : undefined);
  let module: Module | undefined;
  try {
    steps.begin('load', 'loading and C_Initialize');
    module = openModule(task.kind === 'load' ? task.modulePath : task.config.modulePath);
    steps.begin('load', 'C_GetSlotList');
    if (task.kind === 'load') describe(module, emit);
    else await checkToken(module, task, emit);
  } catch (error) {
    steps.report('load', 'fail', `${firstLineOf(error)}.`);
  }
  emit({ kind: 'done' });
  try {
    module?.finalize();
  } finally {
    process.exit(0);
  }
}

function describe(module: Module, emit: Emit): void {
  const tokens = listTokens(module).filter(({ initialized }) => initialized);
  const { manufacturerID, libraryDescription, libraryVersion } = module;
  const version = `${libraryVersion.major}.${libraryVersion.minor}`;
  stepsOf(emit).report('load', 'pass', `${manufacturerID}: ${libraryDescription} ${version}.`);
  emit({ kind: 'tokens', tokens: tokens.map(({ label, serial }) => ({ label, serial })) });
}

async function checkToken(module: Module, task: ProbeTask & { kind: 'token' }, emit: Emit): Promise<void> {
  const { config, role, token } = task;
  const steps = stepsOf(emit, role);
  const slot = await findSlot(module, token, 3);
  const session = loginOnce(slot, config, role, emit);
  if (session === undefined) return;
  if (role === 'service') checkSeparation(session, config, steps);
  await checkKeys(slot, session, config, role, steps);
}
