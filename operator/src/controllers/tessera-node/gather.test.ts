import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { demoConsortium, NOW } from '../../../test/quorum-node/testing.ts';
import { tesseraNode } from '../../../test/tessera-node/testing.ts';
import { gather } from './gather.ts';

it('ignores TesseraNodes in the wrong namespace or of a departed organization as peers and name conflicts', async () => {
  const at = (namespace: string, organization: string): TesseraNode => {
    const { metadata, ...rest } = tesseraNode({ organization });
    return { ...rest, metadata: { ...metadata, namespace, uid: namespace, creationTimestamp: '2026-01-01T12:00:00Z' } };
  };
  const { metadata, ...rest } = at('demo-alpha', 'alpha');
  const own = { ...rest, metadata: { ...metadata, creationTimestamp: '2026-02-01T12:00:00Z' } };
  const all = [own, at('demo-bravo', 'bravo'), at('default', 'alpha'), at('demo-echo', 'echo')];
  const of = (type: ResourceType) => ({
    get: () => (type === CONSORTIUMS ? demoConsortium() : undefined),
    list: () => [],
    byIndex: () => all,
  });
  const config = { namespace: 'quorum-operator', sidecarImage: 'signer-sidecar:1', defaultImages: {} };
  const observation = await gather({ client: {}, informers: { of }, config, now: () => NOW } as never, own, false);
  expect(observation.tesseras).toEqual(['demo-alpha/alpha-tessera', 'demo-bravo/alpha-tessera']);
  expect(observation.namesake).toBeUndefined();
});
