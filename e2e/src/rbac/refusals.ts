import type { AuditEntry } from '@quorum-operator/common/test/api-server/audit.ts';
import { PROBE_TARGET_NAME } from '@quorum-operator/operator/controllers/checklist/observe/cluster.ts';

/** Time for permissions in a namespace to settle after its RoleBinding is created or deleted. */
const SETTLING_MS = 30_000;

/** A time span in Unix milliseconds. An open span is closed by the event `endsBy`. */
interface Span {
  from: number;
  to: number;
  endsBy?: 'gone' | 'bound' | undefined;
}

/**
 * Finds the operator's denied requests (403) that a permission change does not explain. A denial is expected within 30
 * s of a change to the namespace's RoleBinding, before the first RoleBinding in a new namespace, and while the
 * namespace is terminating.
 */
export function unexplainedRefusals(entries: readonly AuditEntry[], user: string, binding: string): AuditEntry[] {
  const spans = new Map<string, Span[]>();
  for (const entry of entries) {
    const { namespace, event } = permissionEvent(entry, binding) ?? {};
    if (namespace === undefined) continue;
    const time = Date.parse(entry.time);
    const known = spans.get(namespace) ?? [];
    spans.set(namespace, known);
    const open = known.find(({ endsBy }) => endsBy === event);
    if (open) Object.assign(open, { to: time + SETTLING_MS, endsBy: undefined });
    const endsBy = event === 'going' ? 'gone' : event === 'new' ? 'bound' : undefined;
    if (endsBy) known.push({ from: time - SETTLING_MS, to: Number.POSITIVE_INFINITY, endsBy });
    else if (!open) known.push({ from: time - SETTLING_MS, to: time + SETTLING_MS });
  }
  return entries.filter(({ code, user: requester, namespace, name, time }) => {
    // The checklist's probes are meant to be denied.
    if (code !== 403 || requester !== user || name === PROBE_TARGET_NAME) return false;
    const moment = Date.parse(time);
    return !(spans.get(namespace ?? '') ?? []).some(({ from, to }) => from < moment && moment < to);
  });
}

type PermissionEvent = 'new' | 'bound' | 'changed' | 'going' | 'gone';

/** Classifies a request that affects the operator's permissions in a namespace. */
function permissionEvent(
  { verb, resource, name, namespace, code }: AuditEntry,
  binding: string,
): { namespace: string | undefined; event: PermissionEvent } | undefined {
  if (code >= 400 || ['get', 'list', 'watch'].includes(verb)) return undefined;
  if (resource === 'namespaces') {
    return { namespace: name, event: verb === 'delete' ? 'going' : code === 201 ? 'new' : 'changed' };
  }
  if (resource === 'namespaces/finalize') return { namespace: name, event: 'gone' };
  if (resource !== 'rolebindings') return undefined;
  if (verb === 'deletecollection' || (name === binding && verb === 'delete')) return { namespace, event: 'changed' };
  return name === binding ? { namespace, event: 'bound' } : undefined;
}
