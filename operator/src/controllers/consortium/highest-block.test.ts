import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { describe, expect, it } from 'vitest';
import { consortium, now, observe, withCa } from '../../../test/consortium/testing.ts';
import { CONFIRM_LOST_BLOCKS_ANNOTATION, requiredHeight } from '../../domain/consensus/highest-block.ts';
import { decide } from './decide.ts';
import { resolveGenesis } from './genesis-source.ts';
import { highestBlock } from './highest-block.ts';
import type { ObservedNode, ObservedOrganization } from './observation.ts';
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

describe('the height from which the validators of an imported genesis seal', () => {
  const created = resolveGenesis(withCa(observe(), certificatePem));
  const text = created.kind === 'known' ? created.text : '';
  const subject = consortium({ genesis: { import: { genesis: text } } });
  subject.metadata.uid = 'own';
  const first = withCa(observe(subject, { imported: { kind: 'text', text } }), certificatePem);
  const secret = (metadata: object) => ({ kind: 'Secret', metadata: { name: 'secret', ...metadata } });
  const ours = { 'app.kubernetes.io/managed-by': 'quorum-operator' };
  const [earlier, same] = ['2020-01-01T00:00:00Z', subject.metadata.creationTimestamp];
  const restoredKey = secret({ annotations: { 'quorum-operator.io/restored-from': 'nightly' } });
  const provisional = {
    genesis: { sha256: created.kind === 'known' ? created.sha256 : '', configHash: '', chainId: 83210 },
  };
  const inUse = { genesis: { ...provisional.genesis, inUse: true } };

  it.each<[string, Partial<ObservedOrganization>, Partial<ObservedNode>, ConsortiumStatus | undefined, number]>([
    ['a first import', {}, {}, undefined, 0],
    [
      'a first import that has stored its genesis',
      { genesis: text, genesisStoredBy: subject.metadata.uid },
      {},
      undefined,
      0,
    ],
    [
      'a first import that has created its CA',
      { caSecret: secret({ labels: ours, creationTimestamp: same }) },
      {},
      undefined,
      0,
    ],
    ["a first import with the user's CA", { caSecret: secret({ creationTimestamp: earlier }) }, {}, undefined, 0],
    ['a first import during an upgrade', { genesis: text }, {}, provisional, 0],
    ["another Consortium's genesis", { genesis: text, genesisStoredBy: 'other' }, {}, undefined, 1],
    ['a genesis from the backup of an earlier release', { genesis: text }, {}, undefined, 1],
    ['an exported CA', { caSecret: secret({ labels: ours, creationTimestamp: earlier }) }, {}, undefined, 1],
    ['a restored key', {}, { keySecret: restoredKey }, undefined, 1],
    ['a key that is restored before the first start', {}, { keySecret: restoredKey }, provisional, 1],
    ['a key that is restored after the first start', {}, { keySecret: restoredKey }, inUse, 0],
  ])('with %s', (_, organization, node, status, height) => {
    const observation = {
      ...first,
      consortium: { ...subject, status },
      organizations: first.organizations.map((one) => ({ ...one, ...organization })),
      nodes: first.nodes.map((one) => ({ ...one, ...node })),
    };
    const genesis = resolveGenesis(observation);
    expect([genesis.kind, highestBlock(observation, genesis)?.number ?? 0]).toEqual(['known', height]);
  });
});
