/** The host's side of a tenancy: the file from which the gateway learns whom to serve. */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { BoundCa, TenantsFile } from '@quorum-operator/common/contracts/tenants.ts';
import type { Caches } from '../../domain/directory/accepted.ts';
import {
  mayHavePrivateState,
  organizationCa,
  publishedCas,
  signersNaming,
  tenantsOf,
} from '../../domain/gateway/tenancy.ts';
import { bundleProblem, fitting, usableBundle } from '../../domain/pki/shared-bundles.ts';

const MAX_NAMED = 5;

export interface TenantsReading {
  readonly file: TenantsFile;
  /** Sentences about listed organizations that the node does not serve. */
  readonly problems: readonly string[];
}

export function readTenants(
  informers: Caches,
  node: QuorumNode,
  consortium: Consortium | undefined,
): TenantsReading | undefined {
  if (node.spec.tenants === undefined) return undefined;
  const { organizations: _, ...limits } = node.spec.tenants;
  if (mayHavePrivateState(informers, node)) {
    const problem =
      'The node serves no tenant, because its data was adopted or used with Tessera and may contain private state. Move spec.tenants to a new Member.';
    return { file: { tenants: [], limits }, problems: [problem] };
  }
  const hosted = new Map(tenantsOf(node, consortium).map(({ organization, namespace }) => [organization, namespace]));
  const { unhosted, withoutSigner } = disagreements(informers, node, consortium);
  const { cas } = publishedCas(informers, node);
  const all = [...hosted].flatMap(([organization, namespace]): BoundCa[] => {
    // A tenant keeps its last good CA while its ConfigMap is damaged, or not cached yet after the operator's start.
    const ca = usableBundle(organizationCa(informers, namespace)) ?? usableBundle(cas.get(organization));
    return ca === undefined ? [] : [{ organization, ca }];
  });
  const tenants = fitting(all);
  const served = new Set(tenants.map(({ organization }) => organization));
  const damaged = [...hosted].filter(([name, namespace]) => {
    const ca = served.has(name) ? undefined : organizationCa(informers, namespace);
    return ca !== undefined && bundleProblem(ca) !== undefined;
  });
  return {
    file: { tenants, limits },
    problems: [
      ...unhosted,
      ...withoutSigner,
      ...about(
        damaged.map(([name]) => name),
        'its ConfigMap organization-ca has no usable CA.',
      ),
      ...about(
        all.map(({ organization }) => organization).filter((name) => !served.has(name)),
        'no room for more CA certificates. Use other nodes.',
      ),
    ],
  };
}

/** Returns sentences about the listed tenants that the Consortium does not host, and those whose signer names no such host. */
export function disagreements(
  informers: Caches,
  node: QuorumNode,
  consortium: Consortium | undefined,
): { unhosted: string[]; withoutSigner: string[] } {
  const hosted = new Map(tenantsOf(node, consortium).map(({ organization, namespace }) => [organization, namespace]));
  const agreeing = new Set(
    signersNaming(informers, node.spec.consortiumRef.name, node.spec.organization)
      .filter(({ metadata, spec }) => metadata.namespace === hosted.get(spec.organization))
      .map(({ spec }) => spec.organization),
  );
  return {
    unhosted: about(
      (node.spec.tenants?.organizations ?? []).filter((name) => !hosted.has(name)),
      'not a hosted organization of the Consortium.',
    ),
    withoutSigner: about(
      [...hosted.keys()].filter((name) => !agreeing.has(name)),
      `no HsmSigner has spec.host.organization: ${node.spec.organization}.`,
    ),
  };
}

function about(tenants: readonly string[], problem: string): string[] {
  const more = tenants.length > MAX_NAMED ? ` and ${tenants.length - MAX_NAMED} more` : '';
  return tenants.length === 0 ? [] : [`Tenant ${tenants.slice(0, MAX_NAMED).join(', ')}${more}: ${problem}`];
}
