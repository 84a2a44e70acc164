import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { vaultLocation } from '@quorum-operator/common/api/tessera-vault.ts';
import { labels, ports } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import { isExposed, type TesseraParent, tesseraLabels, tesseraSelector } from '../tessera/parent.ts';
import { vaultKinds } from '../tessera/vaults.ts';
import { manifest } from '../workload/children/manifest.ts';
import { databasePeers } from '../workload/networking/database-pods.ts';
import {
  addressRange,
  consortiumPods,
  operatorPods,
  type PolicyPeer,
  type PolicyRule,
  peersOfHost,
  podsIn,
  podsInOwnNamespace,
  policySpec,
  type RemotePeers,
  remotePeers,
} from '../workload/networking/network-policy.ts';

export interface TesseraAccess {
  readonly operatorNamespace: string;
  /** Namespace of the organization's nodes and signers. */
  readonly organizationNamespace: string;
  /** The consortium's members outside this cluster. */
  readonly remote: RemotePeers;
  readonly exposed: boolean;
  readonly database?: { readonly peers: readonly PolicyPeer[]; readonly port: number } | undefined;
  /** Signers whose gateways unseal this Tessera's keys. */
  readonly signers: readonly string[];
  readonly vaults: readonly PolicyRule[];
}

/**
 * Builds NetworkPolicy `<tessera>`. It allows the consortium's other Tesseras, the organization's nodes, the operator,
 * the database or backup Jobs, the gateways that unseal keys, and the vault. The Consortium's namespace policy allows
 * DNS. NTP is not needed, because pods use the host's clock.
 */
export function tesseraNetworkPolicy(parent: TesseraParent, access: TesseraAccess): NetworkPolicy {
  const { name, namespace, owner } = parent;
  const tesseraPods = consortiumPods(parent.consortium, 'tessera');
  const remote = access.exposed ? access.remote.cidrs.map(addressRange) : [];
  const inOrganizationNamespace = (podLabels: Record<string, string>) =>
    access.organizationNamespace === namespace
      ? podsInOwnNamespace(podLabels)
      : podsIn(access.organizationNamespace, podLabels);
  const ownNodes = inOrganizationNamespace({ [labels.component]: 'node', [labels.organization]: parent.organization });
  // Backup Jobs read an embedded database through the Tessera sidecar.
  const backups = podsInOwnNamespace({ [labels.component]: 'backup', [labels.organization]: parent.organization });
  const gateways = access.signers.map((signer) => inOrganizationNamespace({ [labels.signer]: signer }));
  return manifest(
    { kind: 'NetworkPolicy', name, namespace, labels: tesseraLabels(parent), owner },
    {
      spec: policySpec(
        tesseraSelector(parent),
        [
          { port: ports.tesseraPeer, peers: [tesseraPods, ...remote] },
          { port: ports.tesseraQ2T, peers: [ownNodes] },
          { port: ports.ops, peers: [operatorPods(access.operatorNamespace), ...(access.database ? [] : [backups])] },
        ],
        [
          { port: ports.tesseraPeer, peers: [tesseraPods] },
          ...remotePeers(access.remote),
          ...(access.database ? [{ port: access.database.port, peers: access.database.peers }] : []),
          { port: ports.ops, peers: gateways },
          ...access.vaults,
        ],
      ),
    },
  );
}

interface TesseraAccessInputs {
  readonly tessera: TesseraNode;
  readonly operator: { readonly namespace: string };
  readonly consortium?: Consortium | undefined;
  readonly organizationNamespace: string;
  /** Undefined for an embedded database. */
  readonly databasePort: number | undefined;
}

const unique = <T>(values: readonly T[]): T[] => [...new Set(values)];
/** Strips the URL brackets from an IPv6 address. */
const bare = (hostname: string): string => hostname.replace(/^\[|\]$/g, '');

export function tesseraAccess(inputs: TesseraAccessInputs): TesseraAccess {
  const { tessera, consortium, operator, organizationNamespace, databasePort } = inputs;
  const vaults = tessera.spec.keys.flatMap(({ vault }) => vault ?? []);
  const remote = (consortium?.spec.organizations ?? []).flatMap((organization) => organization.remote ?? []);
  const remoteUrls = remote.flatMap(({ tesseraUrls }) =>
    tesseraUrls.filter((url) => URL.canParse(url)).map((url) => new URL(url)),
  );
  const signers = tessera.spec.keys.flatMap(({ hsmSealed }) => hsmSealed?.signerRef.name ?? []);
  return {
    operatorNamespace: operator.namespace,
    organizationNamespace,
    remote: {
      cidrs: unique(remote.flatMap(({ cidrs }) => cidrs)).sort(),
      peers: remoteUrls.map(({ hostname, port }) => ({
        host: bare(hostname),
        port: Number(port || 443),
      })),
    },
    exposed: isExposed(tessera),
    database: databasePort ? { peers: databasePeers(tessera.spec.database), port: databasePort } : undefined,
    signers: unique(signers).sort(),
    vaults: vaultKinds(vaults).map(({ url }) => {
      const { hostname, port } = new URL(url);
      const cidrs = vaults.flatMap((vault) => (vaultLocation(vault).url === url ? (vault.cidrs ?? []) : []));
      return { port: Number(port || 443), peers: peersOfHost(bare(hostname), unique(cidrs)) };
    }),
  };
}
