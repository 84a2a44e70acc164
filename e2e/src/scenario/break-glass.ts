import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';

const USER = 'e2e-emergency';

/** Arguments by which kubectl acts as a member of the break-glass group. */
export const BREAK_GLASS = [`--as=${USER}`, '--as-group=system:masters', '--as-group=quorum-operator:break-glass'];

const KEYS = ['until', 'reason', 'by'].map((word) => `quorum-operator.io/break-glass-${word}`);

/** Says on all organizations' namespaces why, and until when (two hours), the group may do what is refused to everybody. */
export async function declareEmergency(cluster: Cluster, reason: string): Promise<string[]> {
  const { stdout } = await cluster.kubectl(['get', 'ns', '-l', 'quorum-operator.io/organization', '-o', 'name']);
  const namespaces = stdout.trim().split('\n').filter(Boolean);
  const until = new Date(Date.now() + 7_200_000).toISOString().replace(/\.\d+Z/, 'Z');
  const words = [until, reason, USER].map((word, index) => `${KEYS[index]}=${word}`);
  await cluster.kubectl(['annotate', '--overwrite', ...namespaces, ...words, ...BREAK_GLASS]);
  // the API server's copy of the namespaces, which admission looks at, follows within a moment
  await new Promise((resolve) => setTimeout(resolve, 500));
  return namespaces;
}

/** Ends it. */
export async function endEmergency(cluster: Cluster, namespaces: readonly string[]): Promise<void> {
  if (namespaces.length === 0) return;
  await cluster.kubectl(['annotate', ...namespaces, ...KEYS.map((key) => `${key}-`), ...BREAK_GLASS]);
}
