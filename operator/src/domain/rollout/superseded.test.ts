import { GATEWAY, labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { supersessionOf } from './superseded.ts';

const now = new Date('2027-01-01T12:00:00Z');
const ago = (seconds: number) => new Date(now.getTime() - seconds * 1000).toISOString();

function pod({ image = 'new', age = 30, signer = 'signer', ready = 'True' }): Pod {
  return {
    metadata: { name: 'pod', creationTimestamp: ago(age), labels: signer ? { [labels.signer]: signer } : {} },
    spec: { initContainers: [{ name: GATEWAY, image }], containers: [] },
    status: { conditions: [{ type: 'Ready', status: ready, lastTransitionTime: ago(age - 20) }] },
  } as unknown as Pod;
}

test.each([
  ['has just become Ready with another image', {}, 'first'],
  ['has been Ready for minutes with another image', { age: 300 }, 'superseded'],
  ['has the same image', { image: 'old' }, undefined],
  ['is not Ready', { ready: 'False' }, undefined],
  ['is older', { age: 2_000 }, undefined],
  ['has another signer', { signer: 'other' }, undefined],
])('ranks a pod beside one that %s', (_, other, expected) => {
  const own = pod({ image: 'old', age: 1_000 });
  expect(supersessionOf(own, [own, pod(other)], now)).toBe(expected);
});

test('pods without a signer supersede nothing', () => {
  expect(supersessionOf(pod({ image: 'old', age: 1_000, signer: '' }), [pod({ signer: '' })], now)).toBeUndefined();
});
