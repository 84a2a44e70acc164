import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { describe, expect, it } from 'vitest';
import { copyGoesOn, harmfulCopy, refusal, stuckCopy } from './cold-copy.ts';
import type { BackupObservation, JobReading } from './observation.ts';

const node = (name: string, role: 'Member' | 'Validator', status: object = {}, spec: object = {}) =>
  ({
    metadata: { name, namespace: 'demo-alpha' },
    spec: { role, environment: 'Production', image: 'geth@sha256:1', ...spec },
    status: { lastBlock: { number: 7 }, ...status },
  }) as unknown as QuorumNode;
const observed = (nodes: QuorumNode[], name = 'm') =>
  ({ backup: { spec: { chainData: { nodeRef: { name } } } }, nodes, operator: {} }) as unknown as BackupObservation;
const judge = (nodes: QuorumNode[], name = 'm') =>
  refusal(
    observed(nodes, name),
    nodes.find(({ metadata }) => metadata.name === name),
  );

describe('who may be stopped for a copy', () => {
  it.each<[string, ReturnType<typeof judge>, string | RegExp | undefined]>([
    ['a member', judge([node('m', 'Member'), node('v', 'Validator')]), undefined],
    ['nobody', judge([]), /spec\.chainData.*exist/],
    [
      'a validator beside a member',
      judge([node('m', 'Member'), node('v', 'Validator')], 'v'),
      /QuorumNode v .*nodeRef.* m\b/,
    ],
    [
      'a member that was voted in',
      judge([node('m', 'Member', { validator: true }), node('x', 'Member')]),
      'is a validator',
    ],
    [
      'a validator where there is nothing else',
      judge([node('v', 'Validator'), node('w', 'Validator')], 'v'),
      undefined,
    ],
    ['a node that is suspended', judge([node('m', 'Member', {}, { suspend: true })]), 'suspended'],
    ['one without a block', judge([node('m', 'Member', { lastBlock: undefined })]), /QuorumNode m .*block/],
    ['one without an image', judge([node('m', 'Member', {}, { image: undefined })]), /QuorumNode m .*image/],
  ])('%s', (_, found, words) => {
    if (words === undefined) expect(found).toBeUndefined();
    else expect(found?.message).toMatch(words);
  });
});

describe('how long a node stays stopped', () => {
  const now = new Date('2026-01-01T01:00:00Z');
  const job = (copy: JobReading['copy'], createdAt: string): JobReading => ({
    name: 'j',
    uid: 'u',
    createdAt,
    state: 'running',
    copy,
  });
  const goesOn = (jobs: JobReading[], prepared = true) =>
    copyGoesOn({ backup: { status: { copy: { node: 'm' } } }, jobs, prepared } as unknown as BackupObservation);

  it('is as long as a Job copies', () => {
    expect(goesOn([job('running', '2026-01-01T00:00:00Z')])).toEqual({ node: 'm' });
    expect(goesOn([job('pending', '2026-01-01T00:00:00Z')])).toEqual({ node: 'm' });
    expect(goesOn([job('done', '2026-01-01T00:00:00Z')])).toBeUndefined();
    expect(goesOn([])).toBeUndefined();
    expect(goesOn([], false)).toEqual({ node: 'm' });
  });

  it('ends when its pod does not begin, and sooner when it is known why', () => {
    expect(stuckCopy([job('pending', '2026-01-01T00:54:59Z')], now)?.name).toBe('j');
    expect(stuckCopy([job('pending', '2026-01-01T00:55:01Z')], now)).toBeUndefined();
    const troubled = (createdAt: string) => [{ ...job('pending', createdAt), trouble: 'no machine can take it' }];
    expect(stuckCopy(troubled('2026-01-01T00:57:59Z'), now)?.name).toBe('j');
    expect(stuckCopy(troubled('2026-01-01T00:58:01Z'), now)).toBeUndefined();
    expect(stuckCopy([job('running', '2026-01-01T00:00:00Z')], now)).toBeUndefined();
  });

  it.each<[string, 'Member' | 'Validator', string, boolean]>([
    ['a validator, when others failed meanwhile', 'Validator', 'ValidatorsMissing', true],
    ['a member then: no block waits for it', 'Member', 'ValidatorsMissing', false],
    ['a member whose lock the recovery waits for', 'Member', 'ChainHalted', true],
    ['a validator while blocks arrive', 'Validator', 'BlocksArrive', false],
  ])('does not outlast the need of a chain that stands still: %s', (_, role, reason, needed) => {
    const halted = { type: 'ChainProgressing', status: reason === 'BlocksArrive' ? 'True' : 'False', reason };
    const seen = {
      ...observed([node('n', role)], 'n'),
      backup: { spec: { chainData: { nodeRef: { name: 'n' } } }, status: { copy: { node: 'n' } } },
      consortium: { status: { conditions: [halted] } },
      jobs: [job('running', '2026-01-01T00:59:00Z')],
    } as unknown as BackupObservation;
    expect(harmfulCopy(seen)?.name).toBe(needed ? 'j' : undefined);
    expect(harmfulCopy({ ...seen, jobs: [job('done', '2026-01-01T00:59:00Z')] })).toBeUndefined();
    expect(refusal(seen, seen.nodes[0])?.message.includes('halted') ?? false).toBe(needed);
  });
});
