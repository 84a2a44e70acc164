import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { type ChildIdentity, childLabels, selectorLabels } from '../../domain/workload/children/labels.ts';
import type { ChildMetadata } from '../../domain/workload/children/manifest.ts';
import type { Parent } from '../../domain/workload/children/parent.ts';

/** Identity and ownership shared by all child objects of a signer. */
export interface SignerParent extends Parent {
  /** Owner of the objects that hold keys or data. Set only with `deletionPolicy: Delete`. */
  readonly keyOwner?: KubeObject | undefined;
}

export function parentOf(signer: HsmSigner): SignerParent {
  return {
    name: signer.metadata.name,
    namespace: signer.metadata.namespace,
    consortium: signer.spec.consortiumRef.name,
    organization: signer.spec.organization,
    environment: signer.spec.environment,
    owner: signer,
    keyOwner: signer.spec.deletionPolicy === 'Delete' ? signer : undefined,
  };
}

export type SignerComponent = Extract<ChildIdentity['component'], 'signer' | 'signer-token' | 'postgres'>;

/** Omits the `signer` label, by which the Service selects signing pods. */
export function signerLabels(parent: SignerParent, component: SignerComponent): Record<string, string> {
  return childLabels({
    program: component === 'postgres' ? 'postgres' : 'hsm-signer',
    instance: parent.name,
    consortium: parent.consortium,
    organization: parent.organization,
    component,
  });
}

export function signerChild(parent: SignerParent, component: SignerComponent): ChildMetadata {
  return { namespace: parent.namespace, labels: signerLabels(parent, component), owner: parent.owner };
}

export function signerSelector(parent: SignerParent, component: SignerComponent): Record<string, string> {
  return selectorLabels({ instance: parent.name, component });
}
