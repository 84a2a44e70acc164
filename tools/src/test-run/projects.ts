import { availableParallelism } from 'node:os';

const PACKAGES = '{common,page,operator,signer-sidecar,cli,tools,e2e}';
/** These scenarios each need their own cluster, and the cores that the shared cluster would take. */
const OWN_CLUSTER = 'e2e/scenarios/{production,restrictive-cluster,quick-start,upgrade}.e2e.test.ts';

const files = (include: string, ...exclude: string[]): { include: string[]; exclude: string[] } => ({
  include: [include],
  exclude: ['**/node_modules/**', ...exclude],
});

/** The files of each vitest project, in the order in which the projects run. */
export const PROJECTS = {
  unit: files(`${PACKAGES}/**/*.test.ts`, '**/*.{integration,api,e2e}.test.ts'),
  integration: files(`${PACKAGES}/**/*.integration.test.ts`),
  api: files(`${PACKAGES}/**/*.api.test.ts`),
  e2e: files('e2e/scenarios/**/*.e2e.test.ts', OWN_CLUSTER),
  production: files(OWN_CLUSTER),
};

export type Project = keyof typeof PROJECTS;

const CORES = availableParallelism();

/** Integration and API tests often wait, so they get one extra worker, not more. Each API worker has a server. */
export const WORKERS: Readonly<Record<Project, number>> = {
  unit: CORES,
  integration: CORES + 1,
  api: Math.min(CORES + 1, 8),
  e2e: 1,
  production: 1,
};
