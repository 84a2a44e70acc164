import { randomUUID } from 'node:crypto';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { SERVICEACCOUNTS } from '@quorum-operator/common/kube/resources.ts';
import { apiVersionOf, type KubeObject, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { onTestFinished } from 'vitest';

const admission = (plural: string, kind: string): ResourceType => ({
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  plural,
  kind,
  namespaced: false,
});
const POLICIES = admission('validatingadmissionpolicies', 'ValidatingAdmissionPolicy');
const BINDINGS = admission('validatingadmissionpolicybindings', 'ValidatingAdmissionPolicyBinding');

/**
 * Denies an operation on a type with a ValidatingAdmissionPolicy until the test ends. Needs a real API server.
 * @param scope a namespace, or the name of a cluster-scoped object
 * @param message a CEL expression
 * @returns a function that removes the policy
 */
export async function deny(
  client: KubeClient,
  scope: string,
  type: ResourceType,
  operation = '*',
  message = "'not on a Friday'",
): Promise<() => Promise<void>> {
  const metadata = { name: `deny-${randomUUID()}` };
  const create = (kind: ResourceType<UntypedObject>, spec: object): Promise<KubeObject> =>
    client.create(kind, { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata, spec });
  const rule = ({ group, plural }: ResourceType, operations: string[]): object => ({
    apiGroups: [group],
    apiVersions: ['*'],
    resources: [plural],
    operations,
  });
  const inScope = `request.${type.namespaced ? 'namespace' : 'name'} == '${scope}'`;
  await create(POLICIES, {
    matchConstraints: { resourceRules: [rule(type, [operation]), rule(SERVICEACCOUNTS, ['CREATE'])] },
    validations: [
      { expression: `request.name != '${metadata.name}'` },
      { expression: `request.kind.kind != '${type.kind}' || !(${inScope})`, messageExpression: message },
    ],
  });
  await create(BINDINGS, { policyName: metadata.name, validationActions: ['Deny'] });
  // The API server loads policies with a delay. A dry run of this ServiceAccount shows whether the policy is in force.
  const probe = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { ...metadata, namespace: 'default' } };
  const isAllowed = (): Promise<boolean> =>
    client.create(SERVICEACCOUNTS, probe, { dryRun: true }).then(
      () => true,
      () => false,
    );
  await until(async () => !(await isAllowed()), 'the policy is in force');
  const remove = async (): Promise<void> => {
    await client.delete(BINDINGS, metadata);
    await client.delete(POLICIES, metadata);
    await until(isAllowed, 'the policy is gone');
  };
  onTestFinished(remove);
  return remove;
}
