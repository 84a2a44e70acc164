import { spawn } from 'node:child_process';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { tokenIn } from './token.ts';

/** Leaves time for a login in the browser. */
const TIMEOUT_MS = 300_000;
const MAX_OUTPUT_BYTES = 1024 * 1024;

/**
 * Splits a command line at whitespace, honouring quotes and backslashes. Nothing is expanded.
 * @throws Error for an unclosed quote, and for syntax that needs a shell
 */
export function splitCommand(line: string): [program: string, ...args: string[]] {
  const words: string[] = [];
  let word: string | undefined;
  const pieces = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\([\s'"\\|&;<>$`])|(\s+)|(.)/gs;
  for (const [, single, double, escaped, blank, plain] of `${line} `.matchAll(pieces)) {
    if (plain === "'" || plain === '"') throw new Error(`--token-command has a ${plain} that is not closed`);
    if (plain !== undefined && '|&;<>$`'.includes(plain)) {
      throw new Error(`--token-command runs without a shell, so ${plain} has no effect. Quote it, or write sh -c '…'.`);
    }
    if (blank === undefined) word = (word ?? '') + (single ?? double?.replace(/\\(["\\])/g, '$1') ?? escaped ?? plain);
    else if (word !== undefined) {
      words.push(word);
      word = undefined;
    }
  }
  const [program, ...args] = words;
  if (!program) throw new Error('--token-command is empty. Give a program that prints a JWT.');
  return [program, ...args];
}

/** The program shares the terminal, to prompt and to report errors. Its arguments and output never appear in an error. */
export function runTokenCommand(
  [program, ...args]: ReturnType<typeof splitCommand>,
  signal: AbortSignal,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const stdin = process.stdin.isTTY ? 'inherit' : 'ignore';
    const child = spawn(program, args, { stdio: [stdin, 'pipe', 'inherit'], signal });
    const fail = (problem: string): void => {
      clearTimeout(timer);
      child.kill('SIGKILL');
      child.stdout.destroy();
      reject(new Error(`--token-command: ${program} ${problem}. Run it by hand to see why.`));
    };
    const timer = setTimeout(() => fail(`did not finish in ${TIMEOUT_MS / 1000} s`), TIMEOUT_MS);
    let output = Buffer.alloc(0);
    child.stdout.on('data', (chunk: Buffer) => {
      output = Buffer.concat([output, chunk]);
      if (output.length > MAX_OUTPUT_BYTES) fail('printed more than 1 MiB');
    });
    child.on('error', ({ code }: NodeJS.ErrnoException) => fail(`could not be run (${code})`));
    child.on('close', (code, killedBy) => {
      clearTimeout(timer);
      const token = tokenIn(decodeTrimmed(output));
      if (code !== 0) fail(`exited with ${code ?? killedBy}`);
      else if (token === undefined) fail('printed neither a JWT nor an ExecCredential with one');
      else resolve(token);
    });
  });
}
