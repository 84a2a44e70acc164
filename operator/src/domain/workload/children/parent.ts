import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Environment } from '../sizing/resources.ts';

/** Identity and ownership shared by all child objects of a custom resource. */
export interface Parent {
  readonly owner: KubeObject;
  readonly name: string;
  readonly namespace: string;
  readonly consortium: string;
  readonly organization: string;
  readonly environment: Environment;
}
