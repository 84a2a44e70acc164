import { expect, it } from 'vitest';
import type { ProcessEvidence } from './evidence.ts';
import { heapOpenings, jvmFacts } from './jvm.ts';

const ids = { real: 10002, effective: 10002, saved: 10002, filesystem: 10002 };
const process = (command: string[], more: Partial<ProcessEvidence> = {}): ProcessEvidence => ({
  container: 'tessera',
  pid: 17,
  command,
  uid: ids,
  gid: ids,
  groups: [],
  capabilities: { inheritable: '0', permitted: '0', effective: '0', bounding: '0', ambient: '0' },
  seccomp: 'filter',
  access: { memory: 'refused', environment: 'refused', root: 'refused' },
  ...more,
});
const flags = [
  '-XX:-HeapDumpOnOutOfMemoryError',
  '-XX:-CreateCoredumpOnCrash',
  '-XX:+DisableAttachMechanism',
  '-XX:-UsePerfData',
  '-XX:ErrorFile=/dev/null',
];

it('reads the flags of a JVM and what the kernel says of cores', () => {
  const java = process(
    ['/opt/java/bin/java', ...flags, '-cp', '/tessera/lib/*', 'com.example.Launcher', '-configfile', 'x'],
    {
      coreLimit: { soft: 0, hard: 0 },
      coredumpFilter: '00000000',
    },
  );
  expect(jvmFacts([process(['/bin/sh', '-c', 'x']), java])).toEqual({
    runtime: 'java',
    pid: 17,
    heapDumpOnOutOfMemory: 'off',
    coreDumpOnCrash: 'off',
    attachDisabled: 'on',
    perfData: 'off',
    errorFile: '/dev/null',
    heapOpenedBy: [],
    coreLimitZero: true,
    coreFilterZero: true,
  });
});

it.each([
  [['-XX:+HeapDumpOnOutOfMemoryError'], 'HeapDumpOnOutOfMemoryError on'],
  [['-XX:-DisableAttachMechanism'], 'DisableAttachMechanism off'],
  [['-XX:+CreateCoredumpOnCrash'], 'CreateCoredumpOnCrash on'],
  [['-XX:+HeapDumpBeforeFullGC'], 'HeapDumpBeforeFullGC on'],
  [['-XX:OnOutOfMemoryError=gcore %p'], '-XX:OnOutOfMemoryError'],
  [['-XX:OnError=gcore %p'], '-XX:OnError'],
  [['-Dcom.sun.management.jmxremote.port=7091'], '-Dcom.sun.management.jmxremote.port'],
  [['-agentlib:jdwp=transport=dt_socket,server=y'], '-agentlib'],
  [['-javaagent:/tmp/a.jar=token'], '-javaagent'],
  [['-XX:Flags=/tmp/flags'], '-XX:Flags'],
  [['@/tmp/arguments'], '@'],
  // An option whose value is an argument of its own does not end the options.
  [['--add-opens', 'java.base/java.lang=ALL-UNNAMED', '-XX:-DisableAttachMechanism'], 'DisableAttachMechanism off'],
])('tells that the heap is open by %j, and no value of it', (more, told) => {
  expect(heapOpenings(['java', ...flags, ...more, '-jar', 'x.jar'])).toEqual([told]);
});

it('believes the last flag of those that open the heap', () => {
  const before = ['-XX:+HeapDumpOnOutOfMemoryError', '-XX:-DisableAttachMechanism', '-XX:+HeapDumpAfterFullGC'];
  expect(heapOpenings(['java', ...before, ...flags, '-XX:-HeapDumpAfterFullGC', '-jar', 'x.jar'])).toEqual([]);
});

it('relies on no default of the JVM', () => {
  expect(heapOpenings(['java', '-jar', 'x.jar', ...flags])).toEqual([
    'HeapDumpOnOutOfMemoryError unsaid',
    'CreateCoredumpOnCrash unsaid',
    'DisableAttachMechanism unsaid',
  ]);
});

it('believes the last flag, none of those that are the program’s own, and says where nothing is said', () => {
  const facts = jvmFacts([
    process(['java', ...flags, '-XX:+HeapDumpOnOutOfMemoryError', '-jar', 'x.jar', '-XX:+CreateCoredumpOnCrash'], {
      coreLimit: { soft: 0, hard: 'unlimited' },
      coredumpFilter: '00000033',
    }),
  ]);
  expect(facts).toMatchObject({
    heapDumpOnOutOfMemory: 'on',
    coreDumpOnCrash: 'off',
    coreLimitZero: false,
    coreFilterZero: false,
  });
  expect(jvmFacts([process(['java', '-cp', '-XX:+UsePerfData', 'Main'])])).toMatchObject({
    runtime: 'java',
    heapDumpOnOutOfMemory: 'unsaid',
    perfData: 'unsaid',
  });
});

it('takes no other program for a JVM', () => {
  expect(jvmFacts([process(['tessera', '/app/main.mjs', ...flags])])).toMatchObject({
    runtime: 'other',
    heapDumpOnOutOfMemory: 'unsaid',
  });
  expect(jvmFacts([])).toMatchObject({ runtime: 'absent', coreDumpOnCrash: 'unsaid' });
});
