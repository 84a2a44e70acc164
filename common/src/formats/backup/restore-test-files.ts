/** Files through which restore test containers exchange data with other programs, such as geth's exit code. */
export const restoreTestFiles = {
  exit: 'exit',
  log: 'log',
  /** The block that geth exported. */
  block: 'block.rlp',
  /**
   * Java's arguments for an embedded database. They include the password, so they go in a file: command lines are
   * visible to other processes.
   */
  arguments: 'arguments',
} as const;
