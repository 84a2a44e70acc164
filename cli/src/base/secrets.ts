import { readFile } from 'node:fs/promises';
import type { Readable, Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { decodeSecret, isText, rawSecret } from '@quorum-operator/common/formats/secret-file.ts';

/** The parts of a terminal that reading without echo needs. */
export type Terminal = Readable & { isTTY?: boolean; setRawMode?(raw: boolean): unknown };

export interface SecretSource {
  /** Value of an option such as `--password-file`. `-` is standard input. */
  file?: string | undefined;
  prompt: string;
  /** The option to name when there is no terminal. */
  option: string;
}

/** Returns an error handler for the file that an option names. Its message never includes the file's contents. */
export function fileError(option: string, file: string): (error: NodeJS.ErrnoException) => never {
  return ({ code }) => {
    throw new Error(`${option} ${file}: ${code}. Check the path and its permissions.`);
  };
}

/** `-` reads standard input. */
export function readSecretFile(option: string, file: string, input?: Readable): Promise<Buffer> {
  return (file === '-' ? buffer(input ?? process.stdin) : readFile(file)).catch(fileError(option, file));
}

/**
 * Decodes a password file, and adds the raw reading of earlier versions if it differs. A user may have enrolled with
 * either.
 */
export function passwordSpellings(bytes: Buffer): string[] {
  return [...new Set([decodeSecret(bytes), rawSecret(bytes)])];
}

/**
 * Reads a password or code from a file, or from the terminal without echo. Never from arguments, which other users can
 * see.
 * @returns the secret, followed by its alternative spelling if the file has one
 * @throws Error when there is no file and no terminal, or the secret is empty
 */
export async function readSpellings(
  { file, prompt, option }: SecretSource,
  input: Terminal = process.stdin,
  output: Writable = process.stderr,
): Promise<string[]> {
  const spellings =
    file === undefined
      ? [await promptHidden(prompt, option, input, output)]
      : passwordSpellings(await readSecretFile(option, file, input));
  if (spellings[0] === '') throw new Error(`${prompt}: ${file ?? 'the input'} is empty`);
  return spellings;
}

export async function readSecret(source: SecretSource, input?: Terminal, output?: Writable): Promise<string> {
  return (await readSpellings(source, input, output))[0]!;
}

export async function readNewSecret(source: SecretSource, input?: Terminal, output?: Writable): Promise<string> {
  const first = await readSecret(source, input, output);
  if (source.file !== undefined) {
    if (isText(first)) return first;
    throw new Error(
      `${source.option} ${source.file} is not UTF-8 or UTF-16 text. Save it as UTF-8. Nothing was changed`,
    );
  }
  const second = await readSecret({ ...source, prompt: `${source.prompt}, again` }, input, output);
  if (first !== second) throw new Error('the two entries do not match. Nothing was changed');
  return first;
}

const ENTER = new Set(['\r', '\n', '\u0004']);
const BACKSPACE = new Set(['\u007f', '\b']);

export function promptHidden(prompt: string, option: string, input: Terminal, output: Writable): Promise<string> {
  if (input.isTTY !== true || input.setRawMode === undefined) {
    return Promise.reject(
      new Error(
        `cannot prompt for "${prompt}" without a terminal. Use ${option} FILE, or ${option} - to read standard input`,
      ),
    );
  }
  // Disable echo before prompting, or input that follows the prompt immediately would be shown.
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
