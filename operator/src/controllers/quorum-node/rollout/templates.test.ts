import type { PodTemplateSpec, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { mirrored } from '../../../../test/kube/mutating-webhook.ts';
import { demoConsortium, observe, observeServing, pod, quorumNode } from '../../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { OtherNode } from '../../../domain/rollout/rules.ts';
import { applyWorkload } from '../children.ts';
import type { KeptTemplate } from '../observation.ts';
import { otherNodes } from './other-nodes.ts';
import { imagesOf } from './roll-back.ts';
import { Templates } from './templates.ts';

const requesting = (image: string) => observe({ node: quorumNode({ image }) });
const images = imagesOf(requesting('quorum:2'));

async function admitted(image: string): Promise<StatefulSet> {
  const echo = async (_: ResourceType, object: KubeObject) => ({ object });
  const deps = { applier: { apply: echo, createOnly: echo }, informers: { of: () => new Map() } };
  const built = await applyWorkload(deps as unknown as ControllerDeps, requesting(image));
  const { metadata, spec } = built.spec.template;
  const status = { replicas: 1, updateRevision: 'good' };
  return { ...built, spec: { ...built.spec, template: { metadata, spec: mirrored(spec) } }, status };
}

/** The node last served with quorum:1, and another node has failed with quorum:2. */
async function keptBy({ metadata, spec }: PodTemplateSpec): Promise<KeptTemplate | undefined> {
  const items = [{ metadata: { name: 'good' }, data: await admitted('quorum:1') }];
  const templates = new Templates({ client: { list: async () => ({ items }) } } as unknown as ControllerDeps);
  return templates.previousTemplate(
    observeServing({
      node: {
        ...quorumNode({ image: 'quorum:2' }),
        status: { rollout: { phase: 'Complete', since: '', message: '', goodRevision: 'good' } },
      },
      statefulSet: await admitted('quorum:2'),
      pod: { ...pod(), metadata: { ...pod().metadata, annotations: metadata?.annotations }, spec },
      others: [partial<OtherNode>({ name: 'other', role: 'Member', failedImages: images })],
    }),
  );
}

describe('with a registry rewrite', () => {
  it('keeps the previous images of a node while another fails with the new ones', async () => {
    const { template } = (await admitted('quorum:1')).spec;
    expect(await keptBy(template)).toMatchObject({ template, images: imagesOf(requesting('quorum:1')) });
  });

  it('does not take the new images from a node that already serves with them', async () => {
    expect(await keptBy((await admitted('quorum:2')).spec.template)).toBeUndefined();
  });

  it.each([
    ['quorum:1', images],
    ['quorum:2', undefined],
  ])('after a rollback to %s, other nodes avoid images %s', async (image, avoided) => {
    const rollout = { phase: 'RolledBack', goodRevision: 'good', failed: { template: '', images } };
    const other = { ...quorumNode({}, { name: 'other', uid: 'other' }), status: { rollout } };
    const cached: Record<string, KubeObject> = { Consortium: demoConsortium(), StatefulSet: await admitted(image) };
    const of = ({ kind }: ResourceType) => ({ byIndex: () => [other], get: () => cached[kind] });
    const deps = { informers: { of } } as unknown as ControllerDeps;
    expect(otherNodes(deps, quorumNode(), observe().operator)[0]!.failedImages).toBe(avoided);
  });
});
