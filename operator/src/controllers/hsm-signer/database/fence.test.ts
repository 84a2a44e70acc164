import type { Fence } from '@quorum-operator/common/contracts/signer-database.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { createdToken, knownStatus, observation, signer } from '../../../../test/hsm-signer/fixtures.ts';
import { decideFence, fenceVerdict, selectsWriters } from './fence.ts';

interface Gateway {
  fence?: Fence;
  id?: string;
  ready?: false;
  unreachable?: true;
}

const current: Gateway = { fence: { version: 45, minWriter: 45 } };

/** The pods are named `0`, `1` and so on. The signer's database is `one`. */
function given(list: Gateway[], recorded: object = {}) {
  const database = { kind: 'embedded' } as const;
  const gateways = list.map(({ fence, id = 'one', unreachable }, index) => {
    const identity = fence && fence.minWriter === undefined ? {} : { identity: { state: 'serving', id } as const };
    const signing = { accounts: [], hsmReady: true, database, fence, ...identity };
    return { node: 'a', pod: `${index}`, signing: unreachable ? undefined : signing };
  });
  const pods = list.map(({ ready = true }, index) => {
    const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False' }];
    return { metadata: { name: `${index}` }, status: { conditions } } as unknown as Pod;
  });
  const status = { ...knownStatus, database: { kind: 'Embedded' as const, node: 'a', id: 'one', ...recorded } };
  const gatewayPods = { pods, now: new Date() };
  return observation({ signer: signer({}, status), token: createdToken, nodes: ['a'], gateways, gatewayPods });
}

test.each<[string, Gateway[], object, string[], string | undefined, boolean]>([
  ['no gateway reports a version', [{}, {}], {}, [], undefined, false],
  ['all gateways are current', [current, current], {}, [], undefined, false],
  ['a new gateway has not migrated yet', [current, { fence: { version: 46 } }], {}, [], 'progressing', true],
  ['it has not, and the others report no version', [{}, { fence: { version: 46 } }], {}, [], 'progressing', true],
  ['it has not, and no other is Ready', [{ ready: false }, { fence: { version: 46 } }], {}, [], undefined, false],
  ['a current gateway is starting', [current, { fence: { version: 45 } }], {}, [], undefined, false],
  ['one gateway reports no version', [{}, current], {}, ['0'], 'progressing', true],
  [
    'one has not noticed a migration',
    [{ fence: { version: 44, minWriter: 44 } }, current],
    {},
    ['0'],
    'progressing',
    true,
  ],
  ['the current gateway is not Ready', [{}, { ...current, ready: false }], {}, ['0'], 'failing', false],
  ['every pod was rolled back', [{}, {}], { minWriter: 45 }, ['0', '1'], 'failing', false],
  ['an earlier copy of the database is back', [current], { minWriter: 46 }, [], undefined, false],
  ['a gateway is unreachable', [{ unreachable: true }, current], {}, [], undefined, false],
  ['the newer gateway has another database', [{}, { ...current, id: 'other' }], {}, [], 'progressing', true],
])('finds the outdated pods when %s', (_, gateways, recorded, outdated, verdict, excludes) => {
  const input = given(gateways, recorded);
  const fence = decideFence(input);
  expect([fence.outdated, fenceVerdict(input)?.kind, selectsWriters(fence)]).toEqual([outdated, verdict, excludes]);
});
