import { readFile } from 'node:fs/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { expiryOf, type TokenSource, tokenIn } from './token.ts';

async function readTokenFile(file: string, isToken?: (value: string) => boolean): Promise<string> {
  try {
    const token = tokenIn(decodeTrimmed(await readFile(file)), isToken);
    if (token === undefined) throw new Error('it contains no JWT');
    return token;
  } catch (error) {
    const problem = (error as NodeJS.ErrnoException).code ?? messageOf(error);
    // A token that was given in place of a file name must not be printed.
    const name = tokenIn(file)?.startsWith('eyJ') ? 'expects a file, not the token' : file;
    throw new Error(`--token-file ${name}: ${problem}. Write a current token to the file.`);
  }
}

/** Reads the file for every request. While it is being rewritten, the last token is used until it expires. */
export function fileTokens(file: string): TokenSource {
  let last: string | undefined;
  return async () => {
    try {
      last = await readTokenFile(file);
      return last;
    } catch (error) {
      if (last !== undefined && Date.now() < expiryOf(last)) return last;
      throw error;
    }
  };
}

/** Reads the file again only after its token was refused, because a pipe can be read once. */
export function fileTokensUntilRefused(file: string): TokenSource {
  // A proxy in front of the gateway may accept tokens that are not JWTs. JSON without a token field is rejected.
  const read = (): Promise<string> => readTokenFile(file, (value) => /^(?![{["])[\x21-\x7e]+$/.test(value));
  let last: string | undefined;
  return async (refused) => {
    if (last === undefined || last === refused) last = await read();
    return last;
  };
}
