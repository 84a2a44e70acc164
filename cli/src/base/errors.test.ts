import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { expect, test } from 'vitest';
import { explain, explainMissingPermission } from './errors.ts';

const refused = (code: number, details?: object) =>
  new KubeApiError({ code, reason: 'NotFound', message: 'not found', request: 'PATCH /apis/x', ...{ details } });

test('distinguishes a missing object from a missing operator installation', () => {
  const details = { name: 'nightly', group: 'quorum-operator.io', kind: 'quorumbackups' };
  expect(explain(refused(404, details))).toMatch(/^quorumbackups\.quorum-operator\.io nightly .*kubectl get/);
  expect(explain(refused(404))).toContain('helm install quorum-operator');
});

test('suggests a separate RoleBinding per user, and quotes unusual user names', () => {
  const messageFor = (user: string) =>
    explainMissingPermission({ user, verb: 'get', resource: 'pods/log', group: '', namespace: 'a' });
  const binding = (user: string) => /create rolebinding (\S+) .* --user=(.*) -n a$/m.exec(messageFor(user))?.slice(1);
  expect(binding('eve')).toEqual(['quorum-get-pods-log-eve', 'eve']);
  expect(binding("Eve O'Hara")).toEqual(['quorum-get-pods-log-Eve-O-Hara', "'Eve O'\\''Hara'"]);
});
