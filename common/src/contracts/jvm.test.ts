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

it("reads the JVM's flags and the kernel's core dump settings", () => {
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
  // An option with a separate value argument does not end the JVM options.
  [['--add-opens', 'java.base/java.lang=ALL-UNNAMED', '-XX:-DisableAttachMechanism'], 'DisableAttachMechanism off'],
])("reports that %j exposes the heap, without the option's value", (more, reported) => {
  expect(heapOpenings(['java', ...flags, ...more, '-jar', 'x.jar'])).toEqual([reported]);
});

it('uses the last occurrence of a heap dump flag', () => {
  const before = ['-XX:+HeapDumpOnOutOfMemoryError', '-XX:-DisableAttachMechanism', '-XX:+HeapDumpAfterFullGC'];
  expect(heapOpenings(['java', ...before, ...flags, '-XX:-HeapDumpAfterFullGC', '-jar', 'x.jar'])).toEqual([]);
});

it("does not rely on the JVM's defaults", () => {
  expect(heapOpenings(['java', '-jar', 'x.jar', ...flags])).toEqual([
    'HeapDumpOnOutOfMemoryError unsaid',
    'CreateCoredumpOnCrash unsaid',
    'DisableAttachMechanism unsaid',
  ]);
});

it('uses the last flag, ignores application arguments, and reports unset flags', () => {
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

it('does not mistake another program for a JVM', () => {
  expect(jvmFacts([process(['tessera', '/app/main.mjs', ...flags])])).toMatchObject({
    runtime: 'other',
    heapDumpOnOutOfMemory: 'unsaid',
  });
  expect(jvmFacts([])).toMatchObject({ runtime: 'absent', coreDumpOnCrash: 'unsaid' });
});
