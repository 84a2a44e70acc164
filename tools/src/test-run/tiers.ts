/** Decides which files each test command runs; see docs/testing.md. */
import { globSync } from 'node:fs';
import { matchesGlob } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { PROJECTS, type Project } from './projects.ts';

/** `rest` is `full` without `quick`. `release` has the files of `full`, and also enables their long tests. */
export type Tier = 'quick' | 'rest' | 'full' | 'release';

/** The files that `npm test` runs besides the unit tests. None may need a cluster or compile a Go program. */
export const QUICK: readonly string[] = [
  // Each controller against a real API server.
  'operator/src/controllers/{consortium/consortium,quorum-node/quorum-node,tessera-node/tessera-node}.api.test.ts',
  'operator/src/controllers/{hsm-signer/hsm-signer,backup/backup,checklist/checklist}.api.test.ts',
  // The signer on SoftHSM and Postgres, up to a mined token transfer.
  'signer-sidecar/src/features/sending/end-to-end.integration.test.ts',
  'signer-sidecar/src/features/transfers/transfers.integration.test.ts',
  'e2e/src/signer/token-transfer.integration.test.ts',
  // The gateway's access control, the chart with its admission policies, and the compatibility promises.
  'signer-sidecar/src/server/gateway/gateway.integration.test.ts',
  'e2e/src/chart/admission.api.test.ts',
  'e2e/src/chart/chart.integration.test.ts',
  // Loading a backup repeats the migrations that `signer` runs.
  'e2e/compatibility/!(load.integration).test.ts',
];

/** Quick files that are slow for each recorded release. They also run in the rest, with the other releases. */
const SPLIT_BY_RELEASE = 'e2e/compatibility/{examples,files,signer}.*.test.ts';

/** The quick tier has the oldest and the newest release, and the rest has those between. Any other run has all. */
export function releasesOf<Release>(all: readonly Release[], tier: string | undefined): readonly Release[] {
  if (tier === 'quick') return [all[0]!, all.at(-1)!];
  return tier === 'rest' ? all.slice(1, -1) : all;
}

/** Sorted, and relative to the repository. */
export function filesOf(project: Project, tier: Tier): string[] {
  const { include, exclude } = PROJECTS[project];
  const files = globSync(include, { cwd: repository, exclude }).sort();
  if (tier === 'full' || tier === 'release') return files;
  const isQuick = (file: string): boolean => project === 'unit' || QUICK.some((pattern) => matchesGlob(file, pattern));
  return files.filter((file) => isQuick(file) === (tier === 'quick') || matchesGlob(file, SPLIT_BY_RELEASE));
}
