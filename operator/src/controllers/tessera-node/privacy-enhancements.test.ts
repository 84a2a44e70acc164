import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { expect, it } from 'vitest';
import { demoConsortium } from '../../../test/quorum-node/testing.ts';
import { observe } from '../../../test/tessera-node/testing.ts';
import { tesseraConfig } from './build/tessera-config.ts';
import { decide } from './decide.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf, planOf } from './plan.ts';

const imported = { import: { configMapRef: { name: 'genesis', namespace: 'default' } } };

function observed(genesis: object, stored?: object): TesseraObservation {
  return observe({ consortium: { ...demoConsortium({ genesis }), status: { genesis: stored } } as Consortium });
}

it.each([
  ['a new genesis that disables them', { create: {} }, undefined, false],
  ['a new genesis that enables them and is not stored yet', { create: { privacyEnhancements: true } }, undefined, true],
  ['an imported genesis that disables them', imported, {}, false],
  ['an imported genesis that enables them', imported, { privacyEnhancements: true }, true],
])('privacy enhancements follow %s', (_, genesis, stored, enabled) => {
  const observation = observed(genesis, stored);
  expect(decide(observation)).toEqual([]);
  expect(tesseraConfig(parentOf(observation), planOf(observation)).features?.enablePrivacyEnhancements).toBe(enabled);
});

it('Tessera is neither started nor reconfigured before an imported genesis is stored', () => {
  expect(decide(observed(imported))).toMatchObject([{ reason: 'GenesisNotReady', blocks: 'template' }]);
});
