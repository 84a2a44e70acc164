import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import type { Requirements } from '../workload/sizing/resources.ts';

/**
 * Disables core dumps, heap dumps and attaching, because keys are in the heap. The JVM exits when it runs out of
 * memory.
 *
 * The options go in JAVA_OPTS, which the start script turns into process arguments. The sidecar can read a process's
 * arguments, but not its environment.
 */
const PROTECTIONS = [
  '-XX:-CreateCoredumpOnCrash',
  // Without these three options, the JVM sets bits in coredump_filter again.
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-DumpPrivateMappingsInCore',
  '-XX:-DumpSharedMappingsInCore',
  '-XX:-HeapDumpOnOutOfMemoryError',
  '-XX:+ExitOnOutOfMemoryError',
  '-XX:+DisableAttachMechanism',
  '-XX:-UsePerfData',
  '-XX:ErrorFile=/dev/null',
];

const HEAP_PERCENT = 60;
/** Below this memory limit, a JVM that knows the limit chooses the serial collector, which needs the least memory. */
const SERIAL_BELOW_MIB = 1792;

/**
 * Returns the options of a JVM in a container with these resources. They state the sizes that the JVM would derive from
 * its cgroup, because JDK 17 uses the host's memory and CPUs on kernels from 6.12 without cgroup v1 (JDK-8346874).
 */
export function jvmOptions({ limits }: Requirements): string[] {
  const memoryMib = Number(parseQuantity(limits?.memory) ?? 0n) / Number(parseQuantity('1Mi'));
  const cpus = Math.ceil(Number(parseQuantity(limits?.cpu) ?? 0n) / Number(parseQuantity('1')));
  return [...PROTECTIONS, ...memoryOptions(memoryMib), ...(cpus > 0 ? [`-XX:ActiveProcessorCount=${cpus}`] : [])];
}

/** @param limitMib 0 means no limit */
function memoryOptions(limitMib: number): string[] {
  if (limitMib === 0) return [`-XX:MaxRAMPercentage=${HEAP_PERCENT}`];
  return [
    // Without -Xms, the heap starts at a 64th of the host's memory.
    `-Xms${Math.ceil(limitMib / 64)}m`,
    `-Xmx${Math.floor((limitMib * HEAP_PERCENT) / 100)}m`,
    ...(limitMib < SERIAL_BELOW_MIB ? ['-XX:+UseSerialGC'] : []),
  ];
}

/**
 * Shell command that clears JVM options from the environment. An image or webhook may set them, the sidecar cannot see
 * them, and _JAVA_OPTIONS overrides the arguments.
 */
export const NO_OTHER_OPTIONS = 'unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS';
