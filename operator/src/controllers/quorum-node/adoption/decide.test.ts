import { gzipSync } from 'node:zlib';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { describe, expect, it } from 'vitest';
import { quorumNode, statefulSet } from '../../../../test/quorum-node/testing.ts';
import { parseReport } from '../../../domain/chain-data/report.ts';
import { evaluateAdoption, wasStarted } from './decide.ts';

const config = { chainId: 7, qbft: { blockperiodseconds: 2 }, transitions: [{ block: 9, blockperiodseconds: 1 }] };
const genesis = JSON.stringify({ config, gasLimit: '0x1' });
const address = `0x${'12'.repeat(20)}`;
const [declaredHash, otherHash] = ['ab'.repeat(32), 'cd'.repeat(32)];
const report = (fields: Record<string, string>) =>
  parseReport(
    Object.entries(fields)
      .map(([name, value]) => `${name}=${value}`)
      .join('\n'),
  )!;
const read = (settings: object, fields: Record<string, string> = {}) =>
  report({
    declared: declaredHash,
    found: declaredHash,
    head: '000000000000002a',
    state: 'read',
    config: JSON.stringify(settings),
    ...fields,
  });

describe('a chain data report', () => {
  it('accepts data with the same block 0 and settings, despite the zero values that geth adds', () => {
    const zero = `0x${'00'.repeat(20)}`;
    const written = {
      ...config,
      transitions: [{ ...config.transitions[0], validators: null, validatorcontractaddress: zero }],
    };
    expect(evaluateAdoption(read(written), genesis)).toMatchObject({
      kind: 'fits',
      genesisHash: `0x${declaredHash}`,
      head: 42,
    });
  });

  it('mentions contract-based permissioning', () => {
    const { message } = evaluateAdoption(read(config, { permissions: 'contract' }), genesis);
    expect(message).toMatch(/permission-config\.json/);
  });

  it.each([
    [{ qbft: { blockperiodseconds: 5 } }, 'qbft.blockperiodseconds (declared 2, found 5)'],
    [{ transitions: [] }, 'transitions (declared [{"block":9,"blockperiodseconds":1}], found none)'],
    [{ transitions: [{ block: 8, blockperiodseconds: 1 }] }, 'transitions[0].block (declared 9, found 8)'],
    [{ transitions: [...config.transitions, { block: 10 }] }, 'transitions[1] (declared none, found {"block":10})'],
    [{ chainId: 8, berlinBlock: 0 }, 'berlinBlock (declared none, found 0); chainId (declared 7, found 8)'],
    [{ txnSizeLimit: 128 }, 'txnSizeLimit (declared 64, found 128)'],
    [{ isQuorum: false }, 'isQuorum (declared true, found false)'],
    [{ maxCodeSize: 35 }, 'maxCodeSizeConfig (declared none, found [{"block":0,"size":35}])'],
  ])('shows both values of the settings that differ: %j', (settings, difference) => {
    const verdict = evaluateAdoption(read({ ...config, ...settings }), genesis);
    expect(verdict).toEqual({ kind: 'refused', message: expect.stringContaining(`: ${difference}.`) });
    expect(verdict.message).toContain('spec.genesis.import');
  });

  it('shows only the first differences', () => {
    const transitions = Array.from({ length: 50 }, (_, block) => ({ block, validators: Array(9).fill(address) }));
    const { message } = evaluateAdoption(read({ ...config, transitions }), genesis);
    expect(message).toContain('; and 47 more.');
    expect(message.length).toBeLessThan(1024);
  });

  it.each<[string, object, object]>([
    ['the defaults of geth init', {}, { isQuorum: true, txnSizeLimit: 64, maxCodeSize: 0, isMPS: false }],
    ['the 0 that a second geth init stores', { txnSizeLimit: 64 }, { txnSizeLimit: 0 }],
    ['the default code size of an older GoQuorum', {}, { maxCodeSize: 24 }],
    ['maxCodeSize of an older GoQuorum', { maxCodeSizeConfig: [{ block: 0, size: 35 }] }, { maxCodeSize: 35 }],
    [
      'maxCodeSizeChangeBlock of an older GoQuorum',
      { maxCodeSizeConfig: [{ block: 70, size: 35 }] },
      { maxCodeSize: 35, maxCodeSizeChangeBlock: 70 },
    ],
    [
      'Petersburg implied by Constantinople',
      { constantinopleBlock: 0, petersburgBlock: 0 },
      { constantinopleBlock: 0 },
    ],
    ['none of the keys that geth ignores', { londonBlock: 0, qbft: { ...config.qbft, epoch: 5 } }, {}],
    [
      'privacyEnhancementsBlock in place of the equivalent transition',
      { transitions: [{ block: 0, privacyEnhancementsEnabled: true }] },
      { transitions: undefined, privacyEnhancementsBlock: 0 },
    ],
  ])('accepts data that has %s', (_, declared, stored) => {
    const text = JSON.stringify({ config: { ...config, ...declared } });
    expect(evaluateAdoption(read({ ...config, ...stored }), text).kind).toBe('fits');
  });

  it.each([
    ['the key Config', JSON.stringify({ Config: config }), 'fits'],
    ['a byte order mark', `\uFEFF${genesis}`, 'fits'],
    ['no config', '{}', 'refused'],
    ['invalid JSON', '{', 'refused'],
  ])('evaluates the data against a genesis with %s', (_, text, kind) => {
    expect(evaluateAdoption(read(config), text).kind).toBe(kind);
  });

  it.each([
    [{ chainId: 7 }, 'Raft'],
    [{ chainId: 7, clique: { period: 5 } }, 'Clique'],
  ])('names the unsupported algorithm of %j', (stored, message) => {
    expect(evaluateAdoption(read(stored), genesis)).toMatchObject({
      kind: 'refused',
      message: expect.stringContaining(message),
    });
  });

  it.each<[string, object, Record<string, string>, string]>([
    ['whole', config, {}, 'block 42'],
    [
      'with matching transitions omitted',
      { ...config, transitions: undefined },
      { transitions: 'declared' },
      'block 42',
    ],
    [
      'with differing transitions omitted',
      { ...config, transitions: undefined },
      { transitions: 'other' },
      'admin_nodeInfo',
    ],
    ['with another difference', { qbft: config.qbft, chainId: 8 }, { transitions: 'declared' }, 'found 8'],
    ['corrupt', config, { 'config.gz': 'H4sI' }, 'corrupt'],
  ])('can carry a compressed configuration: %s', (_, stored, fields, message) => {
    const packed = gzipSync(JSON.stringify(stored)).toString('base64');
    expect(evaluateAdoption(read({}, { config: '', 'config.gz': packed, ...fields }), genesis).message).toContain(
      message,
    );
  });

  it.each([
    ['other', { declared: declaredHash, found: otherHash }, 'refused', `0x${otherHash}`],
    ['empty', { words: 'lost+found' }, 'refused', 'spec.adopt.path'],
    ['unreadable', { words: 'Fatal: permission denied' }, 'refused', 'permission denied'],
    ['invalid', { words: 'Fatal: bad genesis' }, 'refused', 'bad genesis'],
    ['other', {}, 'refused', 'spec.genesis.import'],
    ['raft', {}, 'refused', 'raft-wal'],
    ['used', {}, 'used', 'geth process'],
  ])('gives the matching verdict and message for state %s', (state, fields, kind, expectedText) => {
    const verdict = evaluateAdoption(report({ state, ...fields } as Record<string, string>), genesis);
    expect(verdict.kind).toBe(kind);
    expect(verdict.message).toContain(expectedText);
  });

  it('refuses a truncated report, and parses none without a valid state', () => {
    expect(
      evaluateAdoption(report({ state: 'read', declared: declaredHash, config: '{"chainId":7,' }), genesis).kind,
    ).toBe('refused');
    expect(parseReport('')).toBeUndefined();
    expect(parseReport('declared=ab')).toBeUndefined();
    expect(parseReport('state=what')).toBeUndefined();
  });
});

it('does not count the StatefulSet of a deleted node with the same name as a start', () => {
  const node = quorumNode({});
  const of = (uid?: string): StatefulSet => {
    const base = statefulSet('one');
    const ownerReferences = uid ? [{ apiVersion: 'v1', kind: 'QuorumNode', name: 'alpha-validator', uid }] : [];
    return { ...base, metadata: { ...base.metadata, ownerReferences } };
  };
  expect(wasStarted({ node, statefulSet: of(node.metadata.uid) })).toBe(true);
  expect(wasStarted({ node, statefulSet: of() })).toBe(true);
  expect(wasStarted({ node, statefulSet: of('of-before') })).toBe(false);
  expect(wasStarted({ node, statefulSet: undefined })).toBe(false);
});
