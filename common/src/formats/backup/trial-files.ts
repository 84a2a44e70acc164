/** Files of the containers that try a restore with a program of others: its exit code and its words. */
export const trialFiles = {
  exit: 'exit',
  log: 'log',
  /** The block that geth was asked to export. */
  block: 'block.rlp',
  /** What Java is to run on an embedded database, password included: a file, since arguments are seen by others. */
  arguments: 'arguments',
} as const;
