import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { openCluster, possibleProvider, requestedProvider } from '@quorum-operator/tools/cluster/provider.ts';
import { buildNetworkImages, installOperator, loadNetworkImages } from '@quorum-operator/tools/demo/install.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { findParts, type Parts, partsNotice } from '@quorum-operator/tools/demo/parts.ts';
import type { BuiltImage, ImageTarget } from '@quorum-operator/tools/images/build.ts';
import type { TestProject } from 'vitest/node';

/** The shared cluster with the operator installed, or the reason why there is none. */
export type SharedCluster =
  | { available: true; cluster: string; local: boolean; images: [ImageTarget, BuiltImage][]; parts: Parts }
  | { available: false; why: string };

declare module 'vitest' {
  interface ProvidedContext {
    stage: SharedCluster;
  }
}

/** Differs from the demo's cluster name, so that both can run at once. */
const CLUSTER_NAME = process.env.QUORUM_E2E_CLUSTER ?? 'scenarios';

/**
 * Starts one cluster for all scenarios: a local one, or kind with QUORUM_E2E_PROVIDER=kind or without root.
 * QUORUM_E2E_KEEP=1 keeps it for inspection and reuse.
 * If the host cannot run a cluster, the scenarios are skipped. If it can and the start fails, they fail.
 */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const output = consoleOutput();
  const prefer = requestedProvider() ?? 'local';
  const possible = await possibleProvider(prefer);
  if ('why' in possible) {
    output.line(`scenarios are skipped, since there can be no cluster: ${possible.why}`);
    project.provide('stage', { available: false, why: possible.why });
    return async () => undefined;
  }
  const parts = await findParts(output.line);
  for (const notice of partsNotice(parts)) output.line(notice);
  const keep = process.env.QUORUM_E2E_KEEP === '1';
  if (!keep) await (await findCluster(CLUSTER_NAME))?.down();
  // Scenarios start their own databases from the Postgres fixture.
  const building = buildNetworkImages(parts, output.line, { also: ['fixture-postgres'] });
  const [cluster] = await Promise.all([
    openCluster({ name: CLUSTER_NAME, prefer, log: output.line }),
    // A build failure is rethrown below, where the cluster is removed.
    building.catch(() => undefined),
  ]);
  try {
    const images = await loadNetworkImages(cluster, await building, parts, output.line);
    await installOperator(cluster, images, parts);
    output.line('the operator is installed and ready');
    project.provide('stage', {
      available: true,
      cluster: cluster.name,
      local: cluster.kind === 'local',
      images: [...images],
      parts,
    });
  } catch (error) {
    if (!keep) await cluster.down();
    throw error;
  }
  return async () => {
    if (!keep) await cluster.down();
  };
}
