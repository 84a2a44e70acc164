import { KubeApiError, KubeConnectionError } from '@quorum-operator/common/kube/errors.ts';
import { withoutSecretValues } from '@quorum-operator/common/kube/redact.ts';
import { expect, it } from 'vitest';
import { APPLIED, withRejection } from './rejected-status.ts';
import { rejectionOf } from './rejection.ts';

const request = 'PATCH /apis/apps/v1/namespaces/a/statefulsets/b';
const error = (code: number, message: string) => new KubeApiError({ code, reason: '', message, request });

it.each([400, 401, 403, 404, 409, 429, 500, 503])('treats a webhook denial with code %i as a rejection', (code) => {
  const denial = error(code, 'admission webhook "policy.example" denied the request:\n\nno.');
  expect(rejectionOf(denial)).toEqual({
    reason: 'WriteRejected',
    message: expect.stringMatching(/StatefulSet a\/b: admission webhook "policy\.example" denied the request: no\.$/),
  });
  expect([denial.isConflict, denial.isNotFound]).toEqual([false, false]);
});

it.each([
  [error(422, 'is invalid'), true],
  [error(403, 'exceeded quota'), true],
  [error(500, 'Internal error occurred: failed calling webhook "policy.example"'), true],
  [error(409, 'the object has been modified'), false],
  [error(429, 'too many requests'), false],
  [error(500, 'etcdserver: leader changed'), false],
  [error(401, 'Unauthorized'), false],
  [new KubeConnectionError(request, 'reset'), false],
])('classifies %s (rejection: %s)', (thrown, isRejection) => {
  expect(rejectionOf(thrown) !== undefined).toBe(isRejection);
});

it('redacts Secret values in plain and encoded form, and keeps names', () => {
  const sent = { data: { pin: btoa('open sesame') }, stringData: { key: 'first line\nsecond line' } };
  const stored = 'c0ffee'.repeat(10);
  const kept = "ValidatingAdmissionPolicy 'p1' on alpha-validator-1-nodekey, requested: secrets=1";
  const message = `${kept} open sesame ${sent.data.pin} second line ${stored} ${btoa('stored pin')}`;
  expect(withoutSecretValues(message, sent)).toBe(`${kept}${' [redacted]'.repeat(5)}`);
});

it('a message that differs on each attempt does not cause a status write each time', () => {
  const at = (seconds: number) => new Date(seconds * 1000);
  const job = (name: string) => ({ reason: 'WriteRejected', message: name });
  const first = withRejection([], APPLIED, job('one'), 1, at(0));
  expect(withRejection(first, APPLIED, job('two'), 1, at(1))).toEqual(first);
  expect(withRejection(first, APPLIED, job('one'), 1, at(60))).toEqual(first);
  expect(withRejection(first, APPLIED, job('two'), 1, at(60))).toMatchObject([{ message: 'two' }]);
  expect(withRejection(first, APPLIED, job('two'), 2, at(1))).toMatchObject([{ message: 'two' }]);
  expect(withRejection(first, APPLIED, undefined, 1, at(1))).toEqual([]);
});
