import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { demoConsortium, observe, pod, quorumNode, statefulSet } from '../../../test/quorum-node/testing.ts';
import { IMAGES_ANNOTATION } from '../../controllers/quorum-node/build/stateful-set.ts';
import { otherNodes } from '../../controllers/quorum-node/rollout/other-nodes.ts';
import type { ControllerDeps } from '../deps.ts';

const { operator } = observe();
const present = 'quorum:1 quorum-operator.local/signer-sidecar:1';

/** Whether a validator's rollout considers a member due for a restart. The member's StatefulSet has image quorum:1. */
function isDue(
  spec: object,
  ready: { type?: string; status: string; reason: string },
  others: readonly QuorumNode[] = [],
): boolean {
  const member = quorumNode({ role: 'Member', ...spec }, { name: 'member', uid: 'uid-member' });
  const condition = { type: 'Ready', message: '', lastTransitionTime: '', ...ready } as const;
  const node = { ...member, status: { conditions: [condition] } } as unknown as QuorumNode;
  const set = statefulSet('one');
  const annotated = { ...set, metadata: { ...set.metadata, annotations: { [IMAGES_ANNOTATION]: present } } };
  const of = ({ kind }: ResourceType) => ({
    list: () => [],
    byIndex: () => [quorumNode(), node, ...others],
    get: (): KubeObject => (kind === CONSORTIUMS.kind ? demoConsortium() : kind === 'Pod' ? pod() : annotated),
  });
  const informers = { of } as unknown as ControllerDeps['informers'];
  return otherNodes({ informers, now: () => new Date() }, quorumNode(), operator)[0]!.due;
}

const serving = { status: 'True', reason: 'Serving' };
const failed = {
  ...quorumNode({}, { name: 'failed', uid: 'uid-failed' }),
  status: { rollout: { failed: { template: '', images: 'quorum:2 quorum-operator.local/signer-sidecar:1' } } },
} as unknown as QuorumNode;

it.each<[string, boolean, Parameters<typeof isDue>]>([
  ['runs the desired image', false, [{ image: 'quorum:1' }, serving]],
  ['has a new image', true, [{ image: 'quorum:2' }, serving]],
  ['waits to roll out a new image', true, [{ image: 'quorum:2' }, { status: 'False', reason: 'RolloutWaiting' }]],
  ['was paused with the whole consortium', true, [{ image: 'quorum:2' }, { status: 'False', reason: 'RolloutPaused' }]],
  [
    'has a rejected write',
    true,
    [{ image: 'quorum:2' }, { type: 'Applied', status: 'False', reason: 'WriteRejected' }],
  ],
  ['has its own rollout paused', false, [{ image: 'quorum:2', rollout: { paused: true } }, serving]],
  ['lacks its signer', false, [{ image: 'quorum:2' }, { status: 'False', reason: 'SignerNotFound' }]],
  ['has a new image that failed on another node', false, [{ image: 'quorum:2' }, serving, [failed]]],
])('a member that %s must restart before validators: %s', (_, due, member) => expect(isDue(...member)).toBe(due));

it('identifies a node that never responded by its lower-case address', () => {
  const other = { ...quorumNode({}, { name: 'new', uid: 'uid-new' }), status: { address: '0xAB' } };
  const of = (type: ResourceType) => ({
    list: () => [],
    byIndex: () => [other],
    get: () => (type === CONSORTIUMS ? demoConsortium() : undefined),
  });
  const informers = { of } as unknown as ControllerDeps['informers'];
  expect(otherNodes({ informers, now: () => new Date() }, quorumNode(), operator)[0]).toMatchObject({
    address: '0xab',
    inValidatorSet: undefined,
  });
});

it('reports which nodes have a failed rollout', () => {
  const of = (type: ResourceType) => ({
    list: () => [],
    byIndex: () => [failed, quorumNode({}, { name: 'new', uid: 'uid-new' })],
    get: () => (type === CONSORTIUMS ? demoConsortium() : undefined),
  });
  const informers = { of } as unknown as ControllerDeps['informers'];
  expect(
    otherNodes({ informers, now: () => new Date() }, quorumNode(), operator).map((one) => one.rolloutFailed),
  ).toEqual([true, false]);
});
