import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { observe, pod, quorumNode, statefulSet } from '../../../test/quorum-node/testing.ts';
import { IMAGES_ANNOTATION } from '../../controllers/quorum-node/build/stateful-set.ts';
import { otherNodes } from '../../controllers/quorum-node/rollout/other-nodes.ts';
import type { ControllerDeps } from '../deps.ts';

const { operator } = observe();
const present = 'quorum:1 quorum-operator.local/signer-sidecar:1';

/** A member that runs what its StatefulSet has, quorum:1, as a validator of the consortium sees it. */
function isDue(
  spec: object,
  ready: { type?: string; status: string; reason: string },
  others: readonly QuorumNode[] = [],
): boolean {
  const member = quorumNode({ role: 'Member', ...spec }, { name: 'member', uid: 'uid-member' });
  const condition = { type: 'Ready', message: '', lastTransitionTime: '', ...ready } as const;
  const node = { ...member, status: { conditions: [condition] } } as unknown as QuorumNode;
  const set = statefulSet('one');
  const given = { ...set, metadata: { ...set.metadata, annotations: { [IMAGES_ANNOTATION]: present } } };
  const of = ({ kind }: ResourceType) => ({
    byIndex: () => [quorumNode(), node, ...others],
    get: (): KubeObject => (kind === 'Pod' ? pod() : given),
  });
  const informers = { of } as unknown as ControllerDeps['informers'];
  return otherNodes({ informers }, quorumNode(), operator)[0]!.due;
}

const serving = { status: 'True', reason: 'Serving' };
const failed = {
  ...quorumNode({}, { name: 'failed', uid: 'uid-failed' }),
  status: { rollout: { failed: { template: '', images: 'quorum:2 quorum-operator.local/signer-sidecar:1' } } },
} as unknown as QuorumNode;

it.each<[string, boolean, Parameters<typeof isDue>]>([
  ['runs what it should', false, [{ image: 'quorum:1' }, serving]],
  ['is to run another image', true, [{ image: 'quorum:2' }, serving]],
  ['waits for it', true, [{ image: 'quorum:2' }, { status: 'False', reason: 'RolloutWaiting' }]],
  ['waited for it while all were paused', true, [{ image: 'quorum:2' }, { status: 'False', reason: 'RolloutPaused' }]],
  [
    'has a rejected write',
    true,
    [{ image: 'quorum:2' }, { type: 'Applied', status: 'False', reason: 'WriteRejected' }],
  ],
  ['is paused itself', false, [{ image: 'quorum:2', rollout: { paused: true } }, serving]],
  ['lacks something for it', false, [{ image: 'quorum:2' }, { status: 'False', reason: 'SignerNotFound' }]],
  ['is to run an image with which another did not come up', false, [{ image: 'quorum:2' }, serving, [failed]]],
])('a member that %s: goes before validators: %s', (_, due, member) => expect(isDue(...member)).toBe(due));

it('a node that never answered is told by its address, in lower case as the chain tells its validators', () => {
  const other = { ...quorumNode({}, { name: 'new', uid: 'uid-new' }), status: { address: '0xAB' } };
  const of = () => ({ byIndex: () => [other], get: () => undefined });
  const informers = { of } as unknown as ControllerDeps['informers'];
  expect(otherNodes({ informers }, quorumNode(), operator)[0]).toMatchObject({ address: '0xab', seated: undefined });
});
