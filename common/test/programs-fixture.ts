import { ensurePrograms, type Program } from './programs/tools.ts';

/** A program of others that tests work with, built once and kept outside of the clone; undefined, and said so, where it cannot be had. */
export async function programForTests(program: Program): Promise<string | undefined> {
  try {
    return (await ensurePrograms([program], () => undefined))[program];
  } catch (error) {
    process.stderr.write(`skipped, since ${program} cannot be had: ${(error as Error).message.split('\n')[0]}\n`);
    return undefined;
  }
}
