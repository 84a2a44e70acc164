import { readFile } from 'node:fs/promises';
import { asciiText } from '@quorum-operator/common/formats/key-file.ts';
import { messageOf } from './json-rpc.ts';
import { expiryOf, type TokenSource, tokenIn } from './token.ts';

/** Reads the file for every request. While it is being rewritten, the last token is used until it expires. */
export function fileTokens(file: string): TokenSource {
  let last: string | undefined;
  return async () => {
    try {
      const token = tokenIn(asciiText(await readFile(file)));
      if (token === undefined) throw new Error('it contains no JWT');
      last = token;
      return token;
    } catch (error) {
      if (last !== undefined && Date.now() < expiryOf(last)) return last;
      const problem = (error as NodeJS.ErrnoException).code ?? messageOf(error);
      // A token that was given in place of a file name must not be printed.
      const name = tokenIn(file) !== undefined && file.startsWith('eyJ') ? 'expects a file, not the token' : file;
      throw new Error(`--token-file ${name}: ${problem}. Write a current token to the file.`);
    }
  };
}
