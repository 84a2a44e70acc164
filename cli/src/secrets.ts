import { readFile } from 'node:fs/promises';
import type { Readable, Writable } from 'node:stream';

/** A terminal, as much of it as is needed to read without echo. */
export type Terminal = Readable & { isTTY?: boolean; setRawMode?(raw: boolean): unknown };

export interface SecretSource {
  /** `--password-file` and the like; `-` is standard input. */
  file?: string | undefined;
  /** What is asked for at a terminal. */
  prompt: string;
  /** The option to name when there is no terminal. */
  option: string;
}

/**
 * Reads a password, PIN or code from a file or, without echo, from the terminal; never from arguments, which others see.
 * One line feed at a file's end does not count.
 * @throws Error when there is neither, or it is empty
 */
export async function readSecret(
  { file, prompt, option }: SecretSource,
  input: Terminal = process.stdin,
  output: Writable = process.stderr,
): Promise<string> {
  const secret = file === undefined ? await askHidden(prompt, option, input, output) : await fromFile(file, input);
  if (secret === '') throw new Error(`${prompt}: ${file ?? 'the input'} is empty`);
  return secret;
}

async function fromFile(file: string, input: Readable): Promise<string> {
  if (file !== '-') return (await readFile(file, 'utf8')).replace(/\r?\n$/, '');
  const chunks: Buffer[] = [];
  for await (const chunk of input) chunks.push(Buffer.from(chunk as Buffer));
  return Buffer.concat(chunks)
    .toString('utf8')
    .replace(/\r?\n$/, '');
}

/** Twice, so that a slip of the finger shows. */
export async function readNewSecret(source: SecretSource, input?: Terminal, output?: Writable): Promise<string> {
  const first = await readSecret(source, input, output);
  if (source.file !== undefined) return first;
  const second = await readSecret({ ...source, prompt: `${source.prompt}, again` }, input, output);
  if (first !== second) throw new Error('the two entries do not match. Nothing was changed');
  return first;
}

const ENTER = new Set(['\r', '\n', '\u0004']);
const BACKSPACE = new Set(['\u007f', '\b']);

/** Reads a line without echo. @throws Error without a terminal */
export function askHidden(prompt: string, option: string, input: Terminal, output: Writable): Promise<string> {
  if (input.isTTY !== true || input.setRawMode === undefined) {
    return Promise.reject(
      new Error(
        `cannot prompt for "${prompt}" without a terminal. Use ${option} FILE, or ${option} - to read standard input`,
      ),
    );
  }
  // Echo goes off first, or input that follows the prompt at once would be shown.
  input.setRawMode(true);
  output.write(`${prompt}: `);
  return new Promise((resolve, reject) => {
    let typed = '';
    const end = (finish: () => void) => {
      input.off('data', read);
      input.setRawMode?.(false);
      input.pause();
      output.write('\n');
      finish();
    };
    const read = (chunk: Buffer | string) => {
      for (const character of chunk.toString()) {
        if (ENTER.has(character)) return end(() => resolve(typed));
        if (character === '\u0003') return end(() => reject(new Error('interrupted')));
        if (BACKSPACE.has(character)) typed = [...typed].slice(0, -1).join('');
        else typed += character;
      }
    };
    input.on('data', read);
    input.resume();
  });
}
