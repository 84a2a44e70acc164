import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { isStandIn, type Parts } from '@quorum-operator/tools/demo/parts.ts';
import { inject } from 'vitest';
import type { SharedCluster } from './setup.ts';

function available(): Extract<SharedCluster, { available: true }> | undefined {
  const stage = inject('stage');
  return stage.available ? stage : undefined;
}

export function hasCluster(): boolean {
  return available() !== undefined;
}

/** Slow scenarios run nightly, or when their file is named. Faster ones cover the same components. */
export function runsSlowScenarios(): boolean {
  const { QUORUM_NIGHTLY, QUORUM_SCENARIOS_NAMED } = process.env;
  return hasCluster() && (QUORUM_NIGHTLY === '1' || QUORUM_SCENARIOS_NAMED === '1');
}

/** Whether the cluster runs on this host, so that tests can inspect its processes, network and audit log. */
export function isLocal(): boolean {
  return available()?.local === true;
}

/** False with the stand-in. */
export function hasGoQuorum(): boolean {
  const parts = available()?.parts;
  return parts !== undefined && !isStandIn(parts.quorum);
}

/** False with the stand-in. */
export function hasTessera(): boolean {
  return available()?.parts.tessera.kind === 'official';
}

export async function openSharedCluster(): Promise<{ cluster: Cluster; images: Images; parts: Parts }> {
  const stage = inject('stage');
  if (!stage.available) throw new Error(`no cluster: ${stage.why}`);
  const cluster = await findCluster(stage.cluster);
  if (cluster === undefined) throw new Error(`the cluster ${stage.cluster} is gone`);
  return { cluster, images: new Map(stage.images), parts: stage.parts };
}
