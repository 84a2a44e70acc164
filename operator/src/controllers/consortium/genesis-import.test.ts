import { extraData } from '@quorum-operator/common/ethereum/genesis.ts';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { describe, expect, it } from 'vitest';
import {
  consortium,
  fixedIdentity,
  observe,
  quorumNode,
  withNode,
  withOrganization,
} from '../../../test/consortium/testing.ts';
import { decide } from './decide.ts';
import { genesisRecord, genesisSourceMatches } from './genesis-status.ts';
import type { Observation, ObservedNode } from './observation.ts';

const genesis = (config: object, rest: object = {}) =>
  JSON.stringify({
    config: { chainId: 83210, ...config },
    extraData: extraData('QBFT', [fixedIdentity('a').address]),
    ...rest,
  });
const [first, second] = [genesis({ qbft: { policy: 0 } }), genesis({ qbft: { policy: 0 } }, { nonce: '0x1' })];

function importing(
  source: string,
  { spec = {}, stored = undefined as string | undefined, record = undefined as object | undefined } = {},
): Observation {
  const status = record && { genesis: { sha256: sha256Hex(first), configHash: '', chainId: 83210, ...record } };
  const base = observe(consortium({ genesis: { import: { genesis: source } }, ...spec }, status));
  const organizations = base.organizations.map((organization) => ({ ...organization, genesis: stored }));
  return { ...base, organizations, imported: { kind: 'text', text: source } };
}

const withStatus = (status: object): Partial<ObservedNode> => ({ quorumNode: { ...quorumNode(false), status } });

describe('the consensus algorithm of an imported genesis', () => {
  it.each([
    ['QBFT', { istanbul: { testQBFTBlock: 0 } }, undefined],
    ['IBFT', { istanbul: { testQBFTBlock: 0 } }, undefined],
    ['QBFT', { istanbul: { testQBFTBlock: 500 } }, undefined],
    ['IBFT', { istanbul: { testQBFTBlock: 500 } }, undefined],
    ['QBFT', { transitions: [{ block: 0, algorithm: 'qbft' }] }, undefined],
    ['QBFT', { istanbul: {} }, 'ConsensusMismatch'],
    ['QBFT', {}, 'ConsensusUnsupported'],
    ['QBFT', { clique: { period: 5 } }, 'ConsensusUnsupported'],
  ])('declared as %s with config %j gives reason %s', (algorithm, config, reason) => {
    expect(decide(importing(genesis(config), { spec: { consensus: { algorithm } } })).findings[0]?.reason).toBe(reason);
  });

  it('points to spec.geth for a period that only a flag can set', () => {
    const spec = { consensus: { algorithm: 'IBFT', blockPeriodSeconds: 1 } };
    const legacy = genesis({ istanbul: {} });
    expect(decide(importing(legacy, { spec })).findings[0]?.message).toContain('spec.geth.blockPeriodSeconds');
    expect(decide(importing(legacy, { spec: { ...spec, geth: { blockPeriodSeconds: 1 } } })).findings).toEqual([]);
  });
});

describe('a source that differs from the stored genesis', () => {
  const changed = (record: object = {}) => importing(second, { stored: first, record });
  const node = (change: Partial<ObservedNode>) => withNode(changed(), 'alpha-validator', change);

  it.each([
    ['no node has started', changed()],
    ['a node requested an earlier genesis', node(withStatus({ requestedGenesis: sha256Hex('earlier') }))],
  ])('replaces the stored genesis when %s', (_, observation) => {
    expect(decide(observation).steps.map(({ kind }) => kind)).toEqual(Array(4).fill('discardGenesis'));
  });

  it('finishes the replacement even if a node requests the old genesis meanwhile', () => {
    const half = importing(second, { stored: second, record: {} });
    const observation = withNode(half, 'alpha-validator', withStatus({ requestedGenesis: sha256Hex(first) }));
    const record = genesisRecord(observation, decide(observation));
    expect([record?.sha256, record?.inUse]).toEqual([sha256Hex(second), undefined]);
  });

  it.each([
    ['the status marks the genesis as in use', changed({ inUse: true })],
    ['a node has reported block 0', changed({ hash: '0x01' })],
    ['a node has a StatefulSet', node({ statefulSet: true })],
    ['a node has requested the stored genesis', node(withStatus({ requestedGenesis: sha256Hex(first) }))],
    ['the stored genesis was restored from a backup', importing(second, { stored: first })],
  ])('only reports the differing source when %s', (_, observation) => {
    const decision = decide(observation);
    expect([decision.steps, decision.findings]).toEqual([[], []]);
    expect(genesisRecord(observation, decision)).toMatchObject({ sha256: sha256Hex(first), inUse: true });
    expect(genesisSourceMatches(observation, decision)?.reason).toBe('GenesisSourceChanged');
  });

  it('counts the genesis as in use when stored transitions were restored with it', () => {
    const restored = importing(first, { stored: first });
    const observation = withOrganization(restored, 'alpha', { storedForks: ['{"block":500}'] });
    expect(genesisRecord(restored, decide(restored))?.inUse).toBeUndefined();
    expect(genesisRecord(observation, decide(observation))?.inUse).toBe(true);
  });

  it('does not report a source that differs only in a byte order mark', () => {
    const observation = importing(`\uFEFF${first}`, { stored: first, record: { inUse: true } });
    expect(genesisSourceMatches(observation, decide(observation))).toBeUndefined();
  });
});

it('records privacy enhancements of a created genesis, which are off by default', () => {
  const recordOf = (create: object) => {
    const observation = observe(consortium({ genesis: { create } }));
    const decision = decide(observation);
    const text = decision.genesis.kind === 'known' ? decision.genesis.text : '';
    const organizations = observation.organizations.map((organization) => ({ ...organization, genesis: text }));
    return [
      genesisRecord({ ...observation, organizations }, decision)?.privacyEnhancements,
      JSON.parse(text).config.transitions,
    ];
  };
  expect(recordOf({})).toEqual([undefined, undefined]);
  expect(recordOf({ privacyEnhancements: true })).toEqual([true, [{ block: 0, privacyEnhancementsEnabled: true }]]);
});
