/**
 * No crash cores, no heap dumps (keys are in the heap), nobody attaches; an exhausted heap ends the process. By JAVA_OPTS, which the
 * start script puts among the process' arguments, so that a neighbour reads them back; an environment is closed to it.
 */
export const JVM_OPTIONS = [
  '-XX:-CreateCoredumpOnCrash',
  // else the JVM sets bits of coredump_filter again, whatever it was started with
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

/** Options that a JVM takes from its environment, the last of them over its arguments; an image or a webhook may bring them, and no neighbour sees them. */
export const NO_OTHER_OPTIONS = 'unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS';
