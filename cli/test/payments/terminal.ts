import { PassThrough } from 'node:stream';
import { onTestFinished, vi } from 'vitest';

/** Makes standard input a terminal for one test. Each question gets the next answer, and then the end of input. */
export function answerAtTerminal(...answers: string[]): void {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  terminal.on('newListener', (event) => {
    if (event === 'data')
      setImmediate(() => (answers.length > 0 ? terminal.write(`${answers.shift()}\n`) : terminal.end()));
  });
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(terminal as never);
  onTestFinished(() => stdin.mockRestore());
}
