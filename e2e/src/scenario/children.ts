import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { KEY_LABEL } from '@quorum-operator/operator/domain/tessera/key-names.ts';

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
    .replaceAll(/-[0-9a-f]{8}(?=["\\])/g, '-HASH')
    .replaceAll(/\b[0-9a-f]{16,128}\b/g, 'DIGEST')
    .replaceAll(/\b10\.\d+\.\d+\.\d+\b/g, 'IP');
}

/** The objects that the operator created for a consortium, normalized so that two networks can be compared. */
export async function childrenOf(cluster: Cluster, consortium: string): Promise<string[]> {
  const list = async (...args: string[]) => {
    const { stdout } = await cluster.kubectl(['get', ...args, '--all-namespaces', '-o', 'json']);
    return (JSON.parse(stdout) as { items: Child[] }).items;
  };
  const selector = `quorum-operator.io/consortium=${consortium},app.kubernetes.io/managed-by=quorum-operator`;
  return comparable(await list(KINDS, '-l', selector), await list('tesseranodes'), consortium);
}

/** Omits the keys of deleted TesseraNodes: they are kept to decrypt old payloads, so a new network lacks them. */
export function comparable(children: readonly Child[], tesseras: readonly Child[], consortium: string): string[] {
  const present = new Set(tesseras.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  const outlived = ({ metadata: { namespace, labels } }: Child) =>
    labels?.[KEY_LABEL] !== undefined && !present.has(`${namespace}/${labels['app.kubernetes.io/instance']}`);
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
