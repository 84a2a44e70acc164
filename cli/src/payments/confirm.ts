import { createInterface } from 'node:readline';

export const canAsk = (): boolean => Boolean(process.stdin.isTTY) && !process.stdin.readableEnded;

/** Asks at the terminal. The end of input is an empty answer. */
export function answerTo(question: string): Promise<string> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
  return new Promise((resolve) => {
    terminal.once('close', () => resolve(''));
    terminal.question(`${question} `, (answer) => {
      resolve(answer.trim());
      terminal.close();
    });
  });
}

/** Asks at the terminal. Anything but yes is no. */
export const confirmed = async (question: string): Promise<boolean> =>
  /^y(es)?$/i.test(await answerTo(`${question} [y/N]`));

/** Throws unless the user agrees to `action`, such as "approve this payment". */
export async function confirm(action: string, otherwise: string): Promise<void> {
  if (!canAsk()) throw new Error(`cannot ask for confirmation without a terminal. To ${action}, add --yes`);
  if (!(await confirmed(`${action[0]!.toUpperCase()}${action.slice(1)}?`))) throw new Error(otherwise);
}
