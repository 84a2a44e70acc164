import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { expect, it, vi } from 'vitest';
import { consortium, now, observe } from '../../../test/consortium/testing.ts';
import { unchanged } from '../../../test/kube/preconditions.ts';
import { rotateCas } from './rotate.ts';

it.each([
  ['starts if the Secret is the observed one', '1', 1],
  ['does not start if the Secret has changed since it was observed', '2', 0],
])("a requested rotation of an organization's CA %s", async (_, resourceVersion, patches) => {
  const { certificatePem } = await createCa({ commonName: 'alpha', now, days: 100 });
  const rotation = { state: { version: '1', current: certificatePem, request: 'now' }, untrusting: [], holding: [] };
  const observation = observe(consortium());
  const organizations = [{ ...observation.organizations[0]!, rotation }];
  const informers = { of: () => ({ get: () => ({ metadata: { name: 'organization-ca', resourceVersion } }) }) };
  const client = { patch: vi.fn() };
  const rejections = { attemptIn: (_namespace: string, step: () => Promise<void>) => step() };
  await rotateCas({ client, rejections, informers, preconditions: unchanged, now: () => now } as never, consortium(), {
    ...observation,
    organizations,
  });
  expect(client.patch).toHaveBeenCalledTimes(patches);
});
