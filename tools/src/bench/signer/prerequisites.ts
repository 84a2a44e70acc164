import { existsSync } from 'node:fs';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';

export async function missingForSigner(): Promise<string | undefined> {
  if (!existsSync(SOFTHSM_MODULE)) return `${SOFTHSM_MODULE} does not exist (Debian: apt-get install softhsm2)`;
  if (postgresBinaries() === undefined) return 'no Postgres server is installed (Debian: apt-get install postgresql)';
  return process.platform === 'linux' ? undefined : 'CPU time of other processes is read from /proc';
}
