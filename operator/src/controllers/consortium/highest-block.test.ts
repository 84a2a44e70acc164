import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { describe, expect, it } from 'vitest';
import { consortium, now, observe, withCa } from '../../../test/consortium/testing.ts';
import { CONFIRM_LOST_BLOCKS_ANNOTATION, requiredHeight } from '../../domain/consensus/highest-block.ts';
import { decide } from './decide.ts';
import { resolveGenesis } from './genesis-source.ts';
import { highestBlock } from './highest-block.ts';
import { statusOf } from './status.ts';

const { certificatePem } = await createCa({ commonName: 'ca', now, days: 3650 });
/** One block per second. */
const block = (number: number) => ({ number, time: new Date(number * 1000).toISOString() });
const node = (number: number, sealing = 'False', change: { genesisHash?: string; suspend?: boolean } = {}) =>
  ({
    spec: { suspend: change.suspend },
    status: {
      lastBlock: block(number),
      genesisHash: change.genesisHash ?? '0x1',
      conditions: [{ type: 'Sealing', status: sealing }],
    },
  }) as QuorumNode;

function next(recorded: ConsortiumStatus['highestBlock'], reports: QuorumNode[], confirmation?: string) {
  const genesis = { sha256: '', configHash: '', chainId: 83210, hash: '0x1' };
  const subject = consortium({}, { genesis, highestBlock: recorded });
  if (confirmation) subject.metadata.annotations = { [CONFIRM_LOST_BLOCKS_ANNOTATION]: confirmation };
  const base = observe(subject);
  const observation = { ...base, nodes: reports.map((quorumNode) => ({ ...base.nodes[0]!, quorumNode })) };
  return highestBlock(observation, resolveGenesis(observation));
}

describe('the highest block of a Consortium that has recorded block 500', () => {
  it.each<[string, QuorumNode[], number]>([
    ['every node is gone', [], 500],
    ['the nodes have lost their volumes', [node(0), node(20)], 500],
    ['a block of the same minute arrives', [node(559, 'True')], 500],
    ['a block of the next minute arrives', [node(10), node(560, 'True')], 560],
    ['the chain halts', [node(501)], 501],
    ['a node of another chain is ahead', [node(900, 'True', { genesisHash: '0x2' })], 500],
  ])('when %s', (_, reports, number) => {
    expect(next(block(500), reports)).toEqual(block(number));
  });

  it.each<[string, string, QuorumNode[], number]>([
    ['another height', '499', [node(0)], 500],
    ['no height', 'true', [node(0)], 500],
    ['its height', '500', [node(0)], 0],
    ['its height, and a member has an older copy', '500', [node(0), node(300)], 300],
    ['its height, but a member still has the block', '500', [node(0), node(500)], 500],
    ['its height, which silent nodes had', '500', [node(500, 'Unknown'), node(500, 'True', { suspend: true })], 0],
  ])('when the confirmation names %s', (_, confirmation, reports, number) => {
    const record = next(block(500), reports, confirmation);
    expect([record?.number, record?.lossConfirmedAt !== undefined]).toEqual([number, number < 500]);
  });

  it('rises again after a confirmation, which does not cover a second loss', () => {
    const confirmed = next(block(500), [node(0)], '500');
    const grown = next(confirmed, [node(700, 'True')], '500');
    expect(next(grown, [node(0)], '500')).toEqual({ ...confirmed, ...block(700) });
  });
});

describe('the height from which validators seal', () => {
  const first = withCa(observe(), certificatePem);
  const stored = resolveGenesis(first);
  const after = (creationTimestamp: string, status?: ConsortiumStatus) => {
    const subject = consortium({}, status);
    subject.metadata.creationTimestamp = creationTimestamp;
    const genesis = stored.kind === 'known' ? stored.text : '';
    const observation = observe(subject, {
      operatorCa: first.operatorCa,
      organizations: first.organizations.map((one) => ({ ...one, genesis })),
    });
    return { ...subject, status: statusOf(observation, decide(observation)) };
  };

  it('is 0 for a new network, once the Consortium has a status', () => {
    expect(requiredHeight(first.consortium)).toBe(1);
    expect(requiredHeight(after(first.consortium.metadata.creationTimestamp!))).toBe(0);
  });

  it('stays 1 for a Consortium that is younger than its genesis', () => {
    const restored = after('2027-01-01T00:00:00Z');
    expect(requiredHeight(after('2027-01-01T00:00:00Z', restored.status))).toBe(1);
  });
});
