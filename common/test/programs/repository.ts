import { join } from 'node:path';

/** Root of the repository. */
export const repository = join(import.meta.dirname, '../../..');
