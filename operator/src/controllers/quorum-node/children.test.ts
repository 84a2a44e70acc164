import type { BuiltIn } from '@quorum-operator/common/kube/manifests.ts';
import { describe, expect, it } from 'vitest';
import { observe, statefulSet } from '../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { GENERATION_ANNOTATION, IMAGES_ANNOTATION } from './build/stateful-set.ts';
import { applyWorkload } from './children.ts';
import type { NodeObservation } from './observation.ts';

/**
 * Returns the manifests written for a cached node of generation 1. `builtFrom` is the generation that its StatefulSet
 * was built from, and `live` is the node on the API server.
 */
async function written(
  builtFrom: number,
  live: { uid?: string; generation: number },
  observation: NodeObservation = observe(),
): Promise<BuiltIn[]> {
  const manifests: BuiltIn[] = [];
  const { uid } = observation.node.metadata;
  const note = async (_: unknown, manifest: BuiltIn) => {
    manifests.push(manifest);
    return { object: manifest, changed: true };
  };
  const deps = {
    applier: { apply: note, createOnly: note },
    client: { get: async () => ({ metadata: { uid, ...live } }) },
    informers: { of: () => ({ get: () => undefined }) },
  } as unknown as ControllerDeps;
  const existing = observation.statefulSet ?? statefulSet('one');
  existing.metadata.annotations = { [GENERATION_ANNOTATION]: String(builtFrom) };
  await applyWorkload(deps, { ...observation, statefulSet: existing });
  return manifests;
}

describe('a StatefulSet', () => {
  it.each([
    ['built from the cached generation is applied', 1, { generation: 1 }, true],
    ['built by another operator from a newer generation is not overwritten', 2, { generation: 2 }, false],
    ['annotated with a generation that does not exist is applied', 99, { generation: 2 }, true],
    ['built for another node with the same name is applied', 2, { uid: 'another', generation: 5 }, true],
  ] as const)('%s', async (_, builtFrom, live, isWritten) => {
    const kinds = (await written(builtFrom, live)).map(({ kind }) => kind);
    expect(kinds.includes('StatefulSet')).toBe(isWritten);
  });

  it('keeps its previous template while another node fails on the new one, but still stops for a copy', async () => {
    const template = { spec: { containers: [{ name: 'geth', image: 'quorum:before' }] } };
    const images = 'quorum:before sidecar:before';
    const kept = observe({ kept: { template, images, failed: 'member m' }, stopped: true });
    const statefulSets = (await written(1, { generation: 1 }, kept)).filter((one) => one.kind === 'StatefulSet');
    expect(statefulSets).toMatchObject([{ spec: { replicas: 0, template } }]);
    expect(statefulSets[0]!.spec.template.spec).toBe(template.spec);
    expect(statefulSets[0]!.metadata.annotations).toMatchObject({ [IMAGES_ANNOTATION]: images });
  });
});
