import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from './repository.ts';

/** The version of the chart, the images and the plugin. The repository's package.json is its only source. */
export const VERSION: string = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')).version;
