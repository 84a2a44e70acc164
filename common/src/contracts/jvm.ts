/** What a Java process was started with, by its arguments: no attaching to it, and nothing but what the kernel shows of it. */
import type { ProcessEvidence } from './evidence.ts';

/** `unsaid`: its arguments say nothing. Options come by nothing else: its start empties what a JVM would read of its environment. */
export type Said = 'on' | 'off' | 'unsaid';

/** `other`: the process is not a JVM (a stand-in), so that nothing about heap dumps is shown. */
export interface JvmFacts {
  readonly runtime: 'java' | 'other' | 'absent';
  readonly pid?: number;
  /** `-XX:±HeapDumpOnOutOfMemoryError` */
  readonly heapDumpOnOutOfMemory: Said;
  /** `-XX:±CreateCoredumpOnCrash` */
  readonly coreDumpOnCrash: Said;
  /** `-XX:±DisableAttachMechanism`: jcmd and jmap, which dump heaps on demand. */
  readonly attachDisabled: Said;
  /** `-XX:±UsePerfData`: a file in /tmp that tells of the process. */
  readonly perfData: Said;
  /** `-XX:ErrorFile=`: where a crash would write registers and stacks. */
  readonly errorFile?: string;
  /** See heapOpenings; absent for what is no JVM. */
  readonly heapOpenedBy?: readonly string[];
  /** Soft and hard limit of core files are 0; absent where they cannot be read. */
  readonly coreLimitZero?: boolean;
  /** `coredump_filter` is 0; absent where it cannot be read. */
  readonly coreFilterZero?: boolean;
}

const NOTHING = {
  heapDumpOnOutOfMemory: 'unsaid',
  coreDumpOnCrash: 'unsaid',
  attachDisabled: 'unsaid',
  perfData: 'unsaid',
} as const;

/** @param processes those of the transaction manager's container */
export function jvmFacts(processes: readonly ProcessEvidence[]): JvmFacts {
  const java = processes.find(({ command }) => isJava(command));
  const process = java ?? processes[0];
  if (process === undefined) return { runtime: 'absent', ...NOTHING };
  const { pid, coreLimit, coredumpFilter } = process;
  const kernel = {
    pid,
    ...(coreLimit === undefined ? {} : { coreLimitZero: coreLimit.soft === 0 && coreLimit.hard === 0 }),
    ...(coredumpFilter === undefined ? {} : { coreFilterZero: /^0+$/.test(coredumpFilter) }),
  };
  if (java === undefined) return { runtime: 'other', ...kernel, ...NOTHING };
  const options = optionsOf(java.command);
  const errorFile = options.flatMap((option) => /^-XX:ErrorFile=(.*)$/.exec(option)?.[1] ?? []).at(-1);
  return {
    runtime: 'java',
    ...kernel,
    heapDumpOnOutOfMemory: said(options, 'HeapDumpOnOutOfMemoryError'),
    coreDumpOnCrash: said(options, 'CreateCoredumpOnCrash'),
    attachDisabled: said(options, 'DisableAttachMechanism'),
    perfData: said(options, 'UsePerfData'),
    heapOpenedBy: heapOpenings(java.command),
    ...(errorFile === undefined ? {} : { errorFile }),
  };
}

export function isJava(command: readonly string[]): boolean {
  return /(^|\/)java$/.test(command[0] ?? '');
}

/** How each has to stand for the heap to stay in the process. The JVM's own defaults are not relied on: they change. */
const CLOSED: Readonly<Record<string, Said>> = {
  HeapDumpOnOutOfMemoryError: 'off',
  CreateCoredumpOnCrash: 'off',
  // jcmd and jmap
  DisableAttachMechanism: 'on',
};

/** Nobody turns these on by himself. */
const DUMPING = ['HeapDumpBeforeFullGC', 'HeapDumpAfterFullGC'];

/** Options that open the heap, whatever else is said: by the name that is told, without values. */
const OPENING: readonly RegExp[] = [
  // commands that the JVM runs when it fails, such as one that copies its memory
  /^-XX:On(OutOfMemory)?Error(?==.)/,
  // JMX, whose HotSpotDiagnostic writes the heap for who asks
  /^-Dcom\.sun\.management[.\w]*/,
  // code in the process, a debugger for example
  /^-(javaagent|agentlib|agentpath)(?=:)/,
  /^-Xrun\w+/,
  // files with options that nobody sees here
  /^@/,
  /^-XX:(Flags|VMOptionsFile)(?==)/,
];

/**
 * Why the heap of a JVM, and so its keys, could be written to a file or read by somebody, by the arguments that it runs with. The last of several counts.
 * @param command of a process for which isJava holds
 */
export function heapOpenings(command: readonly string[]): string[] {
  const options = optionsOf(command);
  const open = Object.entries(CLOSED).flatMap(([flag, wanted]) => {
    const found = said(options, flag);
    return found === wanted ? [] : [`${flag} ${found}`];
  });
  const dumping = DUMPING.filter((flag) => said(options, flag) === 'on').map((flag) => `${flag} on`);
  const opening = options.flatMap((option) => OPENING.flatMap((pattern) => pattern.exec(option)?.[0] ?? []));
  return [...open, ...dumping, ...new Set(opening)];
}

/** Options whose value is an argument of its own. */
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

/** Options of the JVM end where the main class or -jar begins; what comes after is the program's. */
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

/** The last one counts. */
function said(options: readonly string[], flag: string): Said {
  const found = options.flatMap((option) => new RegExp(`^-XX:([+-])${flag}$`).exec(option)?.[1] ?? []).at(-1);
  return found === undefined ? 'unsaid' : found === '+' ? 'on' : 'off';
}
