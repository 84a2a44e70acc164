/** An ordered line writer with backpressure, normally for standard output. */
export interface LineOutput {
  /**
   * @param lines without newlines @returns a promise that resolves once they are written, so that a slow reader slows
   * the ledger observer instead of filling its memory
   */
  write(lines: readonly string[]): Promise<void>;
}

/** Discards all lines. */
export const noOutput: LineOutput = { write: async () => undefined };
