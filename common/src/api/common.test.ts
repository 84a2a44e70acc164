import { expect, it } from 'vitest';
import { postgres } from './common.ts';

it.each([
  ['db.data.svc', { app: 'postgres' }, undefined],
  ['db.data.svc.cluster.local', { app: 'postgres' }, undefined],
  ['db.data.svc', {}, /podLabels.*empty/],
  ['db.example', { app: 'postgres' }, /podLabels.*host.*\.svc/],
  ['192.0.2.7', { app: 'postgres' }, /podLabels.*host.*\.svc/],
])('accepts podLabels only with an in-cluster Service as host: %s with %o', (host, podLabels, refusal) => {
  const { error } = postgres.safeParse({ host, name: 'd', user: 'u', certificate: {}, podLabels });
  expect(error?.issues.map(({ message }) => message)).toEqual(refusal && [expect.stringMatching(refusal)]);
});
