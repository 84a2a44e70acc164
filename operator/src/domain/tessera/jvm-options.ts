/**
 * Disables core dumps, heap dumps and attaching, because keys are in the heap. The JVM exits when it runs out of
 * memory.
 *
 * The options go in JAVA_OPTS, which the start script turns into process arguments. The sidecar can read a process's
 * arguments, but not its environment.
 */
export const JVM_OPTIONS = [
  '-XX:-CreateCoredumpOnCrash',
  // Without these three options, the JVM sets bits in coredump_filter again.
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-DumpPrivateMappingsInCore',
  '-XX:-DumpSharedMappingsInCore',
  '-XX:-HeapDumpOnOutOfMemoryError',
  '-XX:+ExitOnOutOfMemoryError',
  '-XX:+DisableAttachMechanism',
  '-XX:-UsePerfData',
  '-XX:MaxRAMPercentage=60',
  '-XX:ErrorFile=/dev/null',
];

/**
 * Shell command that clears JVM options from the environment. An image or webhook may set them, the sidecar cannot see
 * them, and _JAVA_OPTIONS overrides the arguments.
 */
export const NO_OTHER_OPTIONS = 'unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS';
