import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { Key, KubeObject } from '@quorum-operator/common/kube/types.ts';

export type Component =
  | 'node'
  | 'tessera'
  | 'signer'
  | 'signer-token'
  | 'signer-check'
  | 'postgres'
  | 'consortium'
  | 'backup';

export interface ChildIdentity {
  readonly program: 'goquorum' | 'tessera' | 'hsm-signer' | 'postgres' | 'backup';
  /** Name of the custom resource. */
  readonly instance: string;
  readonly consortium: string;
  readonly organization: string;
  readonly component: Component;
  readonly role?: 'Validator' | 'Member' | undefined;
  /** Name of the HsmSigner that the pod's gateway signs for. */
  readonly signer?: string | undefined;
}

export function childLabels(child: ChildIdentity): Record<string, string> {
  return {
    [labels.managedBy]: MANAGED_BY,
    [labels.name]: child.program,
    [labels.instance]: child.instance,
    [labels.consortium]: child.consortium,
    [labels.organization]: child.organization,
    [labels.component]: child.component,
    ...(child.role ? { [labels.role]: child.role.toLowerCase() } : {}),
    ...(child.signer ? { [labels.signer]: child.signer } : {}),
  };
}

/** The immutable subset of labels by which NetworkPolicies and StatefulSets select a resource's pods. */
export function selectorLabels(child: Pick<ChildIdentity, 'instance' | 'component'>): Record<string, string> {
  return { [labels.instance]: child.instance, [labels.component]: child.component };
}

/**
 * Selector of a node's or Tessera's Services. It has each label that an egress rule to these pods uses, because Amazon
 * EKS allows a cluster IP only if the rule's podSelector matches the Service's selector. Add no label: a running pod
 * would lack it, and drop out of its Services.
 */
export function serviceSelector(
  { name, consortium, organization }: Readonly<Record<'name' | 'consortium' | 'organization', string>>,
  component: 'node' | 'tessera',
): Record<string, string> {
  return {
    ...selectorLabels({ instance: name, component }),
    [labels.consortium]: consortium,
    [labels.organization]: organization,
  };
}

/** Returns the key of the resource that a child of one of `components` belongs to. Key Secrets have no owner reference. */
export function instanceKeys({ metadata }: KubeObject, ...components: string[]): Key[] {
  const { [labels.instance]: name, [labels.component]: component } = metadata.labels ?? {};
  return name && component && components.includes(component) ? [{ namespace: metadata.namespace, name }] : [];
}
