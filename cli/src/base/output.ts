/** Resolves once standard output has taken the text. After a failure it stays pending, and main.ts ends the process. */
export function writeOutput(text: string): Promise<void> {
  return new Promise((resolve) => process.stdout.write(text, (error) => error || resolve()));
}
