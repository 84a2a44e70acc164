import type { DatabaseIdentity } from '@quorum-operator/common/contracts/signer-database.ts';
import type { ConfigMap, Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { expect, it } from 'vitest';
import { observe, tesseraNode, tesseraSidecarStatus } from '../../../test/tessera-node/testing.ts';
import { decideIdentity } from './database-identity.ts';

interface Case {
  readonly stored?: object;
  readonly hasRun?: boolean;
  readonly found?: readonly (DatabaseIdentity | undefined)[];
  readonly abandon?: string;
  readonly restore?: 'pending' | 'loaded' | 'started';
}

const own = { id: 'own', create: false };
const serving = (id: string) => ({ state: 'serving', id }) as const;
const foreign = { state: 'foreign' } as const;

it.each<[string, Case, object, string?]>([
  ['a new TesseraNode may initialize a database', { hasRun: false }, { create: true }],
  ['an upgraded one may only adopt a database', { found: [undefined] }, { create: false }],
  ['a damaged record allows no empty database', { stored: { create: 'yes' } }, { create: false }],
  [
    'the first reported identity is recorded',
    { stored: { create: false }, found: [serving('own'), serving('other')] },
    own,
    'Serving',
  ],
  ['a recorded identity stays', { stored: own, found: [serving('other')] }, own, 'Serving'],
  ['one pod with another database is reported', { stored: own, found: [serving('own'), foreign] }, own, 'Missing'],
  [
    'a database that a pod serves is not abandoned',
    { stored: own, found: [serving('own'), foreign], abandon: 'own' },
    own,
    'Missing',
  ],
  ['a database is not abandoned while no pod reports', { stored: own, abandon: 'own' }, own],
  [
    'a pod that still expects an abandoned database is ignored',
    { stored: { create: true }, found: [foreign] },
    { create: true },
  ],
  ['a pending restore keeps the identity', { stored: own, restore: 'pending' }, own],
  ['a loaded backup is adopted, whichever identity it has', { stored: own, restore: 'loaded' }, { create: false }],
  [
    'a restore that stays in the spec adopts nothing later',
    { stored: own, restore: 'started', found: [foreign] },
    own,
    'Missing',
  ],
])('%s', (_, { stored, hasRun = true, found = [], abandon, restore }, expected, state) => {
  const source = { backupRef: { name: 'nightly' }, identitySecretRef: { name: 'identity-keys' } };
  const tessera = tesseraNode({ database: { embedded: {}, ...(restore && { restore: source }) } });
  if (abandon) tessera.metadata.annotations = { 'quorum-operator.io/abandon-database': abandon };
  const data = { 'database.json': JSON.stringify({ closed: false, ...stored }) };
  const status = tesseraSidecarStatus({ state: 'reachable' });
  const observation = observe({
    tessera,
    databaseRecord: { stored: stored && ({ data } as Partial<ConfigMap> as ConfigMap), hasRun },
    pendingLoad: restore === 'pending' ? { name: 'nightly', backup: undefined } : undefined,
    statefulSet: restore === 'started' ? ({} as StatefulSet) : undefined,
    pods: found.map(() => ({ metadata: { name: 'pod' } }) as Pod),
    tesseraSidecars: found.map((identity) => ({ at: new Date(), status: { ...status, identity } })),
  });
  expect(decideIdentity(observation)).toEqual({ expected: { ...expected, closed: false }, state });
});
