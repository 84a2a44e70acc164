import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { isStandIn, type Parts } from '@quorum-operator/tools/demo/parts.ts';
import { inject } from 'vitest';
import type { Stage } from './setup.ts';

function available(): Extract<Stage, { available: true }> | undefined {
  const stage = inject('stage');
  return stage.available ? stage : undefined;
}

/** True where scenarios can run; for `describe.skipIf(!hasCluster())`. */
export function hasCluster(): boolean {
  return available() !== undefined;
}

/**
 * True where scenarios can run that take many minutes, and use the parts that others try as well: in the nightly run, and when `npm test` is told their file. For
 * `describe.skipIf(!hasTime())`.
 */
export function hasTime(): boolean {
  const { QUORUM_NIGHTLY, QUORUM_SCENARIOS_NAMED } = process.env;
  return hasCluster() && (QUORUM_NIGHTLY === '1' || QUORUM_SCENARIOS_NAMED === '1');
}

/** True where the cluster's machine is this one: its processes, network and audit log can be looked at. */
export function isLocal(): boolean {
  return available()?.local === true;
}

/** True when GoQuorum itself runs in the cluster, not the stand-in. */
export function hasGoQuorum(): boolean {
  const parts = available()?.parts;
  return parts !== undefined && !isStandIn(parts.quorum);
}

/** True when Tessera itself runs in the cluster, not the stand-in. */
export function hasTessera(): boolean {
  return available()?.parts.tessera.kind === 'official';
}

/** The cluster and the images of this run. */
export async function openStage(): Promise<{ cluster: Cluster; images: Images; parts: Parts }> {
  const stage = inject('stage');
  if (!stage.available) throw new Error(`no cluster: ${stage.why}`);
  const cluster = await findCluster(stage.cluster);
  if (cluster === undefined) throw new Error(`the cluster ${stage.cluster} is gone`);
  return { cluster, images: new Map(stage.images), parts: stage.parts };
}
