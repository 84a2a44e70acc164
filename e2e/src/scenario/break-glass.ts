import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';

const USER = 'e2e-emergency';

export const BREAK_GLASS = [`--as=${USER}`, '--as-group=system:masters', '--as-group=quorum-operator:break-glass'];

const KEYS = ['until', 'reason', 'by'].map((part) => `quorum-operator.io/break-glass-${part}`);

/** Lasts two hours and covers all organization namespaces. Returns their names. */
export async function declareEmergency(cluster: Cluster, reason: string): Promise<string[]> {
  const { stdout } = await cluster.kubectl(['get', 'ns', '-l', 'quorum-operator.io/organization', '-o', 'name']);
  const namespaces = stdout.trim().split('\n').filter(Boolean);
  const until = new Date(Date.now() + 7_200_000).toISOString().replace(/\.\d+Z/, 'Z');
  const annotations = [until, reason, USER].map((part, index) => `${KEYS[index]}=${part}`);
  await cluster.kubectl(['annotate', '--overwrite', ...namespaces, ...annotations, ...BREAK_GLASS]);
  // Admission reads the API server's namespace cache, which lags briefly.
  await new Promise((resolve) => setTimeout(resolve, 500));
  return namespaces;
}

export async function endEmergency(cluster: Cluster, namespaces: readonly string[]): Promise<void> {
  if (namespaces.length === 0) return;
  await cluster.kubectl(['annotate', ...namespaces, ...KEYS.map((key) => `${key}-`), ...BREAK_GLASS]);
}
