import { readFileSync } from 'node:fs';

declare const QUORUM_VERSION: string | undefined;

/** The version in the repository's package.json. The bundle has it built in. */
export function version(): string {
  if (typeof QUORUM_VERSION !== 'undefined') return QUORUM_VERSION;
  return (JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')) as { version: string })
    .version;
}
