import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { KEY_LABEL } from '@quorum-operator/operator/domain/tessera/key-names.ts';
import { getItems } from '@quorum-operator/tools/cluster/kubectl.ts';

const INSTANCE_LABEL = 'app.kubernetes.io/instance';

const KINDS = [
  'statefulsets',
  'services',
  'networkpolicies',
  'poddisruptionbudgets',
  'configmaps',
  'secrets',
  'persistentvolumeclaims',
  'jobs',
  'roles',
  'rolebindings',
  'serviceaccounts',
  'resourcequotas',
  'limitranges',
].join(',');

export interface Child {
  kind: string;
  metadata: { name: string; namespace: string; labels?: Record<string, string> };
  spec?: { template?: unknown };
  data?: Record<string, unknown>;
}

/** Masks the values that differ between otherwise identical networks. */
function withoutIdentity(text: string, consortium: string): string {
  return text
    .replaceAll(/[A-Za-z0-9+/]{43}=/g, 'KEY')
    .replaceAll(consortium, 'CONSORTIUM')
    .replaceAll(/seal-from-\d+/g, 'seal-from-HEIGHT')
    .replaceAll(/-[0-9a-f]{8}(?=["\\])/g, '-HASH')
    .replaceAll(/\b[0-9a-f]{16,128}\b/g, 'DIGEST')
    .replaceAll(/\b10\.\d+\.\d+\.\d+\b/g, 'IP');
}

/** The objects that the operator created for a consortium, normalized so that two networks can be compared. */
export async function childrenOf(cluster: Cluster, consortium: string): Promise<string[]> {
  const list = async (...args: string[]) => getItems<Child>(cluster, [...args, '--all-namespaces']);
  const selector = `quorum-operator.io/consortium=${consortium},app.kubernetes.io/managed-by=quorum-operator`;
  return comparable(await list(KINDS, '-l', selector), await list('quorumnodes,tesseranodes'), consortium);
}

/** Returns the kind of the resource whose deletion leaves `child` behind under `deletionPolicy: Retain`. */
function retainedFrom({ kind, metadata: { name, labels = {} } }: Child): string | undefined {
  const instance = labels[INSTANCE_LABEL] ?? '';
  const isClaim = kind === 'PersistentVolumeClaim';
  if (labels['app.kubernetes.io/name'] === 'goquorum') {
    const isIdentity = name === objectNames.nodeKey(instance) || name === objectNames.peerService(instance);
    return isClaim || isIdentity ? 'QuorumNode' : undefined;
  }
  return KEY_LABEL in labels || name === `${instance}-tesseranode-used-keys` ? 'TesseraNode' : undefined;
}

/**
 * Omits the objects that are retained from nodes that earlier scenarios deleted, because a new network lacks them.
 * @param nodes the existing QuorumNodes and TesseraNodes
 */
export function comparable(children: readonly Child[], nodes: readonly Child[], consortium: string): string[] {
  const present = new Set(nodes.map(({ kind, metadata }) => `${kind}/${metadata.namespace}/${metadata.name}`));
  const outlived = (child: Child): boolean => {
    const kind = retainedFrom(child);
    const { namespace, labels } = child.metadata;
    return kind !== undefined && !present.has(`${kind}/${namespace}/${labels?.[INSTANCE_LABEL]}`);
  };
  const lines = children
    .filter((child) => !outlived(child))
    .map(({ kind, metadata, spec, data }) => {
      const { name, namespace, labels } = metadata;
      // Ignore the data keys of configuration Secrets. Old ones, kept for a ControllerRevision, contain the CAs of
      // former members.
      const keys = labels?.['quorum-operator.io/config'] === undefined ? Object.keys(data ?? {}) : [];
      return withoutIdentity(
        JSON.stringify({ kind, namespace, name, labels, keys, template: spec?.template }),
        consortium,
      );
    });
  return [...new Set(lines)].sort();
}
