import { isIP } from 'node:net';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import { childLabels, selectorLabels } from '../workload/children/labels.ts';
import type { Parent } from '../workload/children/parent.ts';
import { serviceNames } from '../workload/networking/service-names.ts';

/** Identity, ownership and addresses shared by all child objects of a TesseraNode. */
export interface TesseraParent extends Parent {
  readonly clusterDomain: string;
  /** Address for peers outside the cluster. */
  readonly external?: { readonly host: string; readonly port: number } | undefined;
}

/** Identifies a TesseraNode, which need not exist yet. */
export type TesseraIdentity = Pick<TesseraParent, 'name' | 'namespace' | 'consortium' | 'organization'>;

export function tesseraLabels(parent: TesseraIdentity): Record<string, string> {
  const { name, consortium, organization } = parent;
  return childLabels({ program: 'tessera', instance: name, consortium, organization, component: 'tessera' });
}

export function tesseraSelector(parent: Pick<TesseraParent, 'name'>): Record<string, string> {
  return selectorLabels({ instance: parent.name, component: 'tessera' });
}

export function hostNames(parent: Pick<TesseraParent, 'name' | 'namespace' | 'clusterDomain'>): [string, string] {
  return serviceNames(parent.name, parent.namespace, parent.clusterDomain);
}

export function certificateNames(parent: TesseraParent): {
  readonly dnsNames: string[];
  readonly ipAddresses: string[];
} {
  const host = parent.external?.host;
  const isAddress = host !== undefined && isIP(host) !== 0;
  return {
    dnsNames: [...hostNames(parent), ...(host === undefined || isAddress ? [] : [host])],
    ipAddresses: isAddress ? [host] : [],
  };
}

/**
 * Returns the P2P URL as listed in the member directory, with a trailing slash. All peers use the same URL, because
 * Tessera announces its keys under it.
 */
export function peerUrl(parent: Pick<TesseraParent, 'name' | 'namespace' | 'clusterDomain' | 'external'>): string {
  const { external } = parent;
  if (!external) return `https://${hostNames(parent)[1]}:${ports.tesseraPeer}/`;
  const host = isIP(external.host) === 6 ? `[${external.host}]` : external.host;
  return `https://${host}:${external.port}/`;
}

export function isExposed({ spec }: TesseraNode): boolean {
  return (spec.exposure?.type ?? 'None') !== 'None';
}

/**
 * Returns the URL under which peers know a Tessera. Peers accept its keys only from the URL that it announces as its
 * own. Undefined while an exposed Tessera has no address yet.
 */
export function knownUrl(tessera: TesseraNode, clusterDomain: string): string | undefined {
  const { name, namespace } = tessera.metadata;
  return isExposed(tessera) ? tessera.status?.url : peerUrl({ name, namespace, clusterDomain });
}
