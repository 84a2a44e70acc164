/** Derives a JVM's dump settings from its command line and /proc, without attaching to the process. */
import { z } from 'zod';
import type { ProcessEvidence } from './evidence.ts';

/**
 * `unsaid` means that the arguments do not set the flag. No other source exists, because Tessera's start command clears
 * the JVM's option variables.
 */
const flagStateSchema = z.enum(['on', 'off', 'unsaid']);
export type FlagState = z.output<typeof flagStateSchema>;

/** `runtime: 'other'` means that the process is not a JVM (a stand-in), so nothing is known about heap dumps. */
export const jvmFactsSchema = z.object({
  runtime: z.enum(['java', 'other', 'absent']),
  pid: z.number().optional(),
  heapDumpOnOutOfMemory: flagStateSchema,
  coreDumpOnCrash: flagStateSchema,
  /** `-XX:±DisableAttachMechanism`: blocks jcmd and jmap, which dump the heap on demand. */
  attachDisabled: flagStateSchema,
  /** `-XX:±UsePerfData`: writes process statistics to a file in /tmp. */
  perfData: flagStateSchema,
  /** `-XX:ErrorFile=`: where a crash would write registers and stacks. */
  errorFile: z.string().optional(),
  /** See heapOpenings. Absent if the process is not a JVM. */
  heapOpenedBy: z.array(z.string()).readonly().optional(),
  /** Whether the soft and hard core file limits are 0. Absent if they cannot be read. */
  coreLimitZero: z.boolean().optional(),
  /** Whether `coredump_filter` is 0. Absent if it cannot be read. */
  coreFilterZero: z.boolean().optional(),
});
export type JvmFacts = z.output<typeof jvmFactsSchema>;

const UNSET_FLAGS = {
  heapDumpOnOutOfMemory: 'unsaid',
  coreDumpOnCrash: 'unsaid',
  attachDisabled: 'unsaid',
  perfData: 'unsaid',
} as const;

/** `processes` are those of the Tessera container. */
export function jvmFacts(processes: readonly ProcessEvidence[]): JvmFacts {
  const java = processes.find(({ command }) => isJava(command));
  const process = java ?? processes[0];
  if (process === undefined) return { runtime: 'absent', ...UNSET_FLAGS };
  const { pid, coreLimit, coredumpFilter } = process;
  const kernel = {
    pid,
    ...(coreLimit === undefined ? {} : { coreLimitZero: coreLimit.soft === 0 && coreLimit.hard === 0 }),
    ...(coredumpFilter === undefined ? {} : { coreFilterZero: /^0+$/.test(coredumpFilter) }),
  };
  if (java === undefined) return { runtime: 'other', ...kernel, ...UNSET_FLAGS };
  const options = optionsOf(java.command);
  const errorFile = options.flatMap((option) => /^-XX:ErrorFile=(.*)$/.exec(option)?.[1] ?? []).at(-1);
  return {
    runtime: 'java',
    ...kernel,
    heapDumpOnOutOfMemory: flagState(options, 'HeapDumpOnOutOfMemoryError'),
    coreDumpOnCrash: flagState(options, 'CreateCoredumpOnCrash'),
    attachDisabled: flagState(options, 'DisableAttachMechanism'),
    perfData: flagState(options, 'UsePerfData'),
    heapOpenedBy: heapOpenings(java.command),
    ...(errorFile === undefined ? {} : { errorFile }),
  };
}

export function isJava(command: readonly string[]): boolean {
  return /(^|\/)java$/.test(command[0] ?? '');
}

/** Flag states that keep the heap inside the process. They must be explicit, because the JVM's defaults can change. */
const REQUIRED_FLAGS: Readonly<Record<string, FlagState>> = {
  HeapDumpOnOutOfMemoryError: 'off',
  CreateCoredumpOnCrash: 'off',
  // Blocks jcmd and jmap.
  DisableAttachMechanism: 'on',
};

/** Dump flags that are off by default, so only an explicit `+` is reported. */
const DUMP_FLAGS = ['HeapDumpBeforeFullGC', 'HeapDumpAfterFullGC'];

/**
 * Options that expose the heap regardless of other flags. Each pattern matches only the option's name, so that values
 * are never reported.
 */
const HEAP_EXPOSING_OPTIONS: readonly RegExp[] = [
  // Commands that the JVM runs on failure, which could copy its memory.
  /^-XX:On(OutOfMemory)?Error(?==.)/,
  // JMX, whose HotSpotDiagnostic bean dumps the heap on request.
  /^-Dcom\.sun\.management[.\w]*/,
  // Agents inside the process, such as a debugger.
  /^-(javaagent|agentlib|agentpath)(?=:)/,
  /^-Xrun\w+/,
  // Option files, whose content is not visible here.
  /^@/,
  /^-XX:(Flags|VMOptionsFile)(?==)/,
];

/**
 * Lists the arguments that would let a JVM's heap, and so its keys, be dumped or read. The last occurrence of a flag
 * wins.
 * @param command a command line for which isJava is true
 */
export function heapOpenings(command: readonly string[]): string[] {
  const options = optionsOf(command);
  const open = Object.entries(REQUIRED_FLAGS).flatMap(([flag, required]) => {
    const found = flagState(options, flag);
    return found === required ? [] : [`${flag} ${found}`];
  });
  const dumping = DUMP_FLAGS.filter((flag) => flagState(options, flag) === 'on').map((flag) => `${flag} on`);
  const opening = options.flatMap((option) =>
    HEAP_EXPOSING_OPTIONS.flatMap((pattern) => pattern.exec(option)?.[0] ?? []),
  );
  return [...open, ...dumping, ...new Set(opening)];
}

/** Options whose value is a separate argument. */
const WITH_VALUE = new Set([
  '-cp',
  '-classpath',
  '--class-path',
  '-p',
  '--module-path',
  '--upgrade-module-path',
  '--add-modules',
  '--limit-modules',
  '--add-exports',
  '--add-opens',
  '--add-reads',
  '--patch-module',
  '--enable-native-access',
]);

/** Returns the JVM's options. They end at the main class or -jar; later arguments belong to the application. */
function optionsOf(command: readonly string[]): string[] {
  const options: string[] = [];
  for (let index = 1; index < command.length; index += 1) {
    const option = command[index]!;
    if (!/^[-@]/.test(option) || ['-jar', '-m', '--module'].includes(option)) break;
    options.push(option);
    if (WITH_VALUE.has(option)) index += 1;
  }
  return options;
}

/** The last occurrence wins. */
function flagState(options: readonly string[], flag: string): FlagState {
  const found = options.flatMap((option) => new RegExp(`^-XX:([+-])${flag}$`).exec(option)?.[1] ?? []).at(-1);
  return found === undefined ? 'unsaid' : found === '+' ? 'on' : 'off';
}
