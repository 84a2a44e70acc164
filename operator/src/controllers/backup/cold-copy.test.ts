import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { describe, expect, it } from 'vitest';
import { activeStopRequest, harmfulCopy, refusal, stuckCopy } from './cold-copy.ts';
import type { BackupObservation, JobObservation } from './observation.ts';

const node = (name: string, role: 'Member' | 'Validator', status: object = {}, spec: object = {}) =>
  ({
    metadata: { name, namespace: 'demo-alpha' },
    spec: { role, environment: 'Production', image: 'geth@sha256:1', ...spec },
    status: { lastBlock: { number: 7 }, ...status },
  }) as unknown as QuorumNode;
const observed = (nodes: QuorumNode[], name = 'm') =>
  ({ backup: { spec: { chainData: { nodeRef: { name } } } }, nodes, operator: {} }) as unknown as BackupObservation;
const refusalFor = (nodes: QuorumNode[], name = 'm') =>
  refusal(
    observed(nodes, name),
    nodes.find(({ metadata }) => metadata.name === name),
  );

describe('the check that a node may be stopped for a cold copy', () => {
  it.each<[string, ReturnType<typeof refusalFor>, string | RegExp | undefined]>([
    ['accepts a member', refusalFor([node('m', 'Member'), node('v', 'Validator')]), undefined],
    ['refuses a node that does not exist', refusalFor([]), /spec\.chainData.*exist/],
    [
      'refuses a validator when a member exists',
      refusalFor([node('m', 'Member'), node('v', 'Validator')], 'v'),
      /QuorumNode v .*nodeRef.* m\b/,
    ],
    [
      'refuses a member that was voted in as a validator',
      refusalFor([node('m', 'Member', { validator: true }), node('x', 'Member')]),
      'is a validator',
    ],
    [
      'accepts a validator when there is no member',
      refusalFor([node('v', 'Validator'), node('w', 'Validator')], 'v'),
      undefined,
    ],
    ['refuses a suspended node', refusalFor([node('m', 'Member', {}, { suspend: true })]), 'suspended'],
    [
      'refuses a node that has reported no block',
      refusalFor([node('m', 'Member', { lastBlock: undefined })]),
      /QuorumNode m .*block/,
    ],
    [
      'refuses a node without an image',
      refusalFor([node('m', 'Member', {}, { image: undefined })]),
      /QuorumNode m .*image/,
    ],
  ])('%s', (_, found, message) => {
    if (message === undefined) expect(found).toBeUndefined();
    else expect(found?.message).toMatch(message);
  });
});

describe('the downtime of a node during a cold copy', () => {
  const now = new Date('2026-01-01T01:00:00Z');
  const job = (copy: JobObservation['copy'], createdAt: string): JobObservation => ({
    name: 'j',
    uid: 'u',
    createdAt,
    state: 'running',
    copy,
  });
  const stopRequest = (jobs: JobObservation[], prepared = true) =>
    activeStopRequest({ backup: { status: { copy: { node: 'm' } } }, jobs, prepared } as unknown as BackupObservation);

  it('lasts as long as a Job is copying', () => {
    expect(stopRequest([job('running', '2026-01-01T00:00:00Z')])).toEqual({ node: 'm' });
    expect(stopRequest([job('pending', '2026-01-01T00:00:00Z')])).toEqual({ node: 'm' });
    expect(stopRequest([job('done', '2026-01-01T00:00:00Z')])).toBeUndefined();
    expect(stopRequest([])).toBeUndefined();
    expect(stopRequest([], false)).toEqual({ node: 'm' });
  });

  it('ends after 5 minutes if the pod has not started, or after 2 if the cause is known', () => {
    expect(stuckCopy([job('pending', '2026-01-01T00:54:59Z')], now)?.name).toBe('j');
    expect(stuckCopy([job('pending', '2026-01-01T00:55:01Z')], now)).toBeUndefined();
    const troubled = (createdAt: string) => [{ ...job('pending', createdAt), trouble: 'no machine can take it' }];
    expect(stuckCopy(troubled('2026-01-01T00:57:59Z'), now)?.name).toBe('j');
    expect(stuckCopy(troubled('2026-01-01T00:58:01Z'), now)).toBeUndefined();
    expect(stuckCopy([job('running', '2026-01-01T00:00:00Z')], now)).toBeUndefined();
  });

  it.each<[string, 'Member' | 'Validator', string, boolean]>([
    ['a validator is restarted when other validators are missing', 'Validator', 'ValidatorsMissing', true],
    ['a member stays stopped when validators are missing', 'Member', 'ValidatorsMissing', false],
    ['a member is restarted when recovery needs its lock', 'Member', 'ChainHalted', true],
    ['a validator stays stopped while blocks arrive', 'Validator', 'BlocksArrive', false],
  ])('ends early only if a halted chain needs the node: %s', (_, role, reason, needed) => {
    const halted = { type: 'ChainProgressing', status: reason === 'BlocksArrive' ? 'True' : 'False', reason };
    const observation = {
      ...observed([node('n', role)], 'n'),
      backup: { spec: { chainData: { nodeRef: { name: 'n' } } }, status: { copy: { node: 'n' } } },
      consortium: { status: { conditions: [halted] } },
      jobs: [job('running', '2026-01-01T00:59:00Z')],
    } as unknown as BackupObservation;
    expect(harmfulCopy(observation)?.name).toBe(needed ? 'j' : undefined);
    expect(harmfulCopy({ ...observation, jobs: [job('done', '2026-01-01T00:59:00Z')] })).toBeUndefined();
    expect(refusal(observation, observation.nodes[0])?.message.includes('halted') ?? false).toBe(needed);
  });
});
