import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { expect, it } from 'vitest';
import { type ClaimHead, differingClaim } from './risks.ts';

const specOf = (storage: string) => ({ storageClassName: 'slow', resources: { requests: { storage } } });
const claim = (request: string, capacity?: string) =>
  ({
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: specOf(request),
    status: { capacity: { storage: capacity } },
  }) as ClaimHead;
const createdWith = (size: string) =>
  ({ spec: { volumeClaimTemplates: [{ spec: specOf(size) }] } }) as unknown as StatefulSet;

it.each<[string, Parameters<typeof differingClaim>, string | undefined]>([
  ['is smaller', [claim('1Gi', '1Gi'), { size: '5Gi' }, createdWith('5Gi')], 'size 1Gi instead of 5Gi'],
  ['is larger', [claim('5Gi'), { size: '1Gi' }], 'size 5Gi instead of 1Gi'],
  [
    'has another class',
    [claim('1Gi'), { size: '1Gi', storageClassName: 'fast' }],
    'storage class slow instead of fast',
  ],
  ['has the default class, and the size in another unit', [claim('1Gi'), { size: '1024Mi' }], undefined],
  ['got more than it asked for', [claim('1Gi', '4Gi'), { size: '1Gi' }], undefined],
  ['is about to grow', [claim('1Gi'), { size: '5Gi' }, createdWith('1Gi')], undefined],
  ['keeps the request of a withdrawn expansion', [claim('5Gi', '1Gi'), { size: '1Gi' }, createdWith('1Gi')], undefined],
])('a claim that %s', (_, input, difference) => {
  expect(differingClaim(...input)).toEqual(difference && expect.stringContaining(`data has ${difference}.`));
});
