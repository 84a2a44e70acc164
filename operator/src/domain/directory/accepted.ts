/** Applies `standingOf` to cached resources. Controllers read the resources that they do not reconcile through it. */

import { CONSORTIUMS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import {
  isNewNodeOfTenant,
  type MemberResource,
  type Standing,
  standingOf,
} from '@quorum-operator/common/api/standing.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { DEPLOYMENTS, PERSISTENTVOLUMECLAIMS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { type Finding, stalled } from '../../runtime/finding.ts';
import type { Caches } from '../informers.ts';
import type { Component } from '../workload/children/labels.ts';

export type { Caches };

const WORKLOAD_TYPES: readonly ResourceType[] = [STATEFULSETS, DEPLOYMENTS, PODS, PERSISTENTVOLUMECLAIMS];
const COMPONENTS: Readonly<Record<MemberResource['kind'], readonly Component[]>> = {
  QuorumNode: ['node'],
  TesseraNode: ['tessera'],
  HsmSigner: ['signer', 'postgres'],
  QuorumBackup: ['backup'],
};

export function standing(informers: Caches, resource: MemberResource): Standing {
  const consortium = informers.of(CONSORTIUMS).get({ name: resource.spec.consortiumRef.name });
  return standingOf(resource, consortium, (only) => hasWorkload(informers, resource, only));
}

export type TenantRefusal = Finding<'OrganizationIsTenant', 'children'>;

export function tenantRefusal(informers: Caches, resource: MemberResource): TenantRefusal | undefined {
  const { consortiumRef, organization } = resource.spec;
  const consortium = informers.of(CONSORTIUMS).get({ name: consortiumRef.name });
  if (!isNewNodeOfTenant(resource, consortium, (only) => hasWorkload(informers, resource, only))) return undefined;
  return stalled(
    'children',
    'OrganizationIsTenant',
    `Consortium ${consortiumRef.name} declares organization ${organization} as a tenant, which cannot add a ${resource.kind}. Delete this ${resource.kind}, or ask the provider to remove tenant from the organization's entry.`,
  );
}

export function isAccepted(informers: Caches, resource: MemberResource): boolean {
  return standing(informers, resource) === 'accepted';
}

export function listAccepted<T extends MemberResource>(
  informers: Caches,
  type: ResourceType<T>,
  namespace?: string,
): T[] {
  return informers
    .of(type)
    .list(namespace)
    .filter((resource) => isAccepted(informers, resource));
}

/** Every Tessera restarts when its peers change, so a new TesseraNode is listed only after its controller checked it. */
export function listPeerTesseras(informers: Caches, namespace: string): TesseraNode[] {
  return listAccepted(informers, TESSERANODES, namespace).filter(
    (tessera) => getCondition(tessera.status?.conditions, 'Ready') !== undefined || hasWorkload(informers, tessera),
  );
}

/** Lists all resources, misplaced ones without their organization, so that its alerts do not fire for them. */
export function listForMetrics<T extends MemberResource>(informers: Caches, type: ResourceType<T>): T[] {
  return informers
    .of(type)
    .list()
    .map((one) =>
      standing(informers, one) === 'misplaced' ? { ...one, spec: { ...one.spec, organization: '' } } : one,
    );
}

function hasWorkload(informers: Caches, { kind, metadata, spec }: MemberResource, only?: string): boolean {
  const isOwn = ({ metadata: { labels: found = {} } }: KubeObject): boolean =>
    found[labels.instance] === metadata.name &&
    found[labels.consortium] === spec.consortiumRef.name &&
    found[labels.organization] === spec.organization &&
    COMPONENTS[kind].some((component) => component === found[labels.component]);
  return WORKLOAD_TYPES.some(
    (type) => (only ?? type.kind) === type.kind && informers.of(type).list(metadata.namespace).some(isOwn),
  );
}
