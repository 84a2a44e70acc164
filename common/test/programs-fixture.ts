import { ensurePrograms, type Program } from './programs/tools.ts';

/**
 * Returns the path of a third-party program, built once and cached outside the clone. If it is unavailable, prints a
 * notice and returns undefined.
 */
export async function programForTests(program: Program): Promise<string | undefined> {
  try {
    return (await ensurePrograms([program], () => undefined))[program];
  } catch (error) {
    process.stderr.write(`skipped, since ${program} cannot be had: ${(error as Error).message.split('\n')[0]}\n`);
    return undefined;
  }
}
