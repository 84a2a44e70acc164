/** An ordered line writer with backpressure, normally for standard output. */
export interface LineOutput {
  /**
   * Takes lines without newlines. Resolves once they are written, so that a slow reader slows the ledger observer
   * instead of filling its memory.
   */
  write(lines: readonly string[]): Promise<void>;
}

export const noOutput: LineOutput = { write: async () => undefined };
