import { effectiveConfiguration } from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { expect, it } from 'vitest';
import { demoConsortium, observe, observeServing, statefulSet } from '../../../test/quorum-node/testing.ts';
import { isGenesisConfirmed } from '../../domain/consensus/genesis-use.ts';
import { decide, requestedGenesis } from './decide.ts';
import { verdict } from './status.ts';

const genesis = observe().genesis!;
const withConfig = (config: object) => ({ ...genesis, effective: effectiveConfiguration(config as never) });

function imported(record: object = {}) {
  const status = { genesis: { ...genesis, ...record }, conditions: [{ type: 'GenesisReady', status: 'True' }] };
  return { ...demoConsortium({ genesis: { import: { genesis: '{}' } } }), status: status as never };
}

it.each([
  ['is not in use', {}, false],
  ['is in use', { inUse: true }, true],
  ['has a block 0 hash but no inUse', { hash: '0x01' }, true],
  ['has been replaced', { inUse: true, sha256: 'other' }, false],
])('an import that %s (%j) is confirmed: %s', (_, record, confirmed) => {
  expect(isGenesisConfirmed(imported(record), genesis.sha256)).toBe(confirmed);
});

it('a node requests the genesis and waits for confirmation only before its first start', () => {
  const first = observe({ consortium: imported(), genesisUnconfirmed: true });
  expect(decide(first)).toMatchObject([{ reason: 'GenesisNotReady', blocks: 'start' }]);
  expect(requestedGenesis(first)).toBe(genesis.sha256);
  expect(decide({ ...first, statefulSet: statefulSet('one') })).toEqual([]);
});

it('a node without Tessera neither starts on nor requests a genesis that requires Tessera', () => {
  const requiring = withConfig({ qbft: { policy: 0 }, privacyEnhancementsBlock: 0 });
  const observation = observe({ consortium: imported(), genesis: requiring, genesisUnconfirmed: true });
  expect(decide(observation)[0]).toMatchObject({ kind: 'stalled', reason: 'TesseraMismatch' });
  expect(requestedGenesis(observation)).toBeUndefined();
});

it.each([
  [{ istanbul: {} }, true, 'BlocksRejected'],
  [{ istanbul: {} }, false, 'NoPeers'],
  [{ ibft: { blockperiodseconds: 2 } }, true, 'NoPeers'],
])('without peers, on %j and syncing %s, the reason is %s', (config, syncing, reason) => {
  const observation = observeServing({ genesis: withConfig(config) }, { peers: 0, syncing, blockTime: 1 });
  expect(verdict(observation, [], { kind: 'none' }).reason).toBe(reason);
});

it.each([
  [true, 'BlocksRejected'],
  [false, 'BlocksStale'],
])('with peers that reconnect, and sync stalled %s, the reason is %s', (syncStalled, reason) => {
  const status = { peers: 4, syncing: true, syncStalled, blockTime: 1 };
  const observation = observeServing({ genesis: withConfig({ istanbul: {} }) }, status);
  expect(verdict(observation, [], { kind: 'none' }).reason).toBe(reason);
});
