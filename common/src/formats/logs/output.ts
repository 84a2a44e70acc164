/** Where lines go: standard output, in order, and no faster than it takes them. */
export interface LineOutput {
  /** @param lines without newline. @returns when they were taken, so that a slow reader slows the observer and not its memory */
  write(lines: readonly string[]): Promise<void>;
}

/** For a door whose lines nobody reads. */
export const noOutput: LineOutput = { write: async () => undefined };
