import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { askedProvider, openCluster, possibleProvider } from '@quorum-operator/tools/cluster/provider.ts';
import { buildNetworkImages, installOperator, loadNetworkImages } from '@quorum-operator/tools/demo/install.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { findParts, type Parts, partsNotice } from '@quorum-operator/tools/demo/parts.ts';
import type { BuiltImage, ImageTarget } from '@quorum-operator/tools/images/build.ts';
import type { TestProject } from 'vitest/node';

/** What scenarios find when they start: a cluster with the operator installed, or why there is none. */
export type Stage =
  | { available: true; cluster: string; local: boolean; images: [ImageTarget, BuiltImage][]; parts: Parts }
  | { available: false; why: string };

declare module 'vitest' {
  interface ProvidedContext {
    stage: Stage;
  }
}

/** A name of its own, so that the scenarios run beside a demo. */
const CLUSTER_NAME = process.env.QUORUM_E2E_CLUSTER ?? 'scenarios';

/**
 * One cluster for all scenarios: a local one, or one of kind where that is asked for (QUORUM_E2E_PROVIDER=kind) or there is no root for a local one. With
 * QUORUM_E2E_KEEP=1 it stays for a look around, and is used again by the next run.
 * A machine that cannot have a cluster skips the scenarios by name; a failure to make one where it should work fails them.
 */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const output = consoleOutput();
  const prefer = askedProvider() ?? 'local';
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
  // Scenarios start databases of their own from the Postgres fixture.
  const building = buildNetworkImages(parts, output.line, { also: ['fixture-postgres'] });
  const [cluster] = await Promise.all([
    openCluster({ name: CLUSTER_NAME, prefer, log: output.line }),
    // A failed build is thrown below, where the cluster is removed.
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
