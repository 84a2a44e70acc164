import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, it } from 'vitest';
import { observe, statefulSet } from '../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { GENERATION_ANNOTATION, IMAGES_ANNOTATION } from './build/stateful-set.ts';
import { applyWorkload } from './children.ts';
import type { NodeObservation } from './observation.ts';

/** What is written when the StatefulSet was made from `madeFrom`, the cache shows generation 1 of the node, and the API server has `live`. */
async function written(
  madeFrom: number,
  live: { uid?: string; generation: number },
  seen: NodeObservation = observe(),
): Promise<KubeObject[]> {
  const manifests: KubeObject[] = [];
  const { uid } = seen.node.metadata;
  const note = async (_: unknown, manifest: KubeObject) => {
    manifests.push(manifest);
    return { object: manifest, changed: true };
  };
  const deps = {
    applier: { apply: note, createOnly: note },
    client: { get: async () => ({ metadata: { uid, ...live } }) },
    informers: { of: () => ({ get: () => undefined }) },
  } as unknown as ControllerDeps;
  const there = statefulSet('one');
  there.metadata.annotations = { [GENERATION_ANNOTATION]: String(madeFrom) };
  await applyWorkload(deps, { ...seen, statefulSet: there });
  return manifests;
}

describe('a StatefulSet', () => {
  it.each([
    ['of the spec that the cache shows is written', 1, { generation: 1 }, true],
    ['of a later one, which another operator has seen, is left alone', 2, { generation: 2 }, false],
    ['that only claims to be of a later one is written', 99, { generation: 2 }, true],
    ['of a node of the same name that is gone is written', 2, { uid: 'another', generation: 5 }, true],
  ] as const)('%s', async (_, madeFrom, live, isWritten) => {
    const kinds = (await written(madeFrom, live)).map(({ kind }) => kind);
    expect(kinds.includes('StatefulSet')).toBe(isWritten);
  });

  it('keeps the template of before while another node fails with the newest, and is stopped for a copy all the same', async () => {
    const template = { spec: { containers: [{ name: 'geth', image: 'quorum:before' }] } };
    const images = 'quorum:before sidecar:before';
    const kept = observe({ kept: { template, images, failed: 'member m' }, stopped: true });
    const statefulSets = (await written(1, { generation: 1 }, kept)).filter(({ kind }) => kind === 'StatefulSet');
    expect(statefulSets).toMatchObject([{ spec: { replicas: 0, template } }]);
    expect(statefulSets[0]!.spec.template).toBe(template);
    expect(statefulSets[0]!.metadata.annotations).toMatchObject({ [IMAGES_ANNOTATION]: images });
  });
});
