import { createInterface } from 'node:readline';

/** Asks at the terminal. Anything but yes, including the end of input, is no. */
export function confirmed(question: string): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
  return new Promise((resolve) => {
    terminal.once('close', () => resolve(false));
    terminal.question(`${question} [y/N] `, (answer) => {
      resolve(/^y(es)?$/i.test(answer.trim()));
      terminal.close();
    });
  });
}

/** Throws unless the user agrees to `action`, such as "approve this payment". */
export async function confirm(action: string, otherwise: string): Promise<void> {
  if (!process.stdin.isTTY) throw new Error(`cannot ask for confirmation without a terminal. To ${action}, add --yes`);
  if (!(await confirmed(`${action[0]!.toUpperCase()}${action.slice(1)}?`))) throw new Error(otherwise);
}
