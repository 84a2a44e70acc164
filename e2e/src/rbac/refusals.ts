import type { AuditEntry } from '@quorum-operator/common/test/api-server/audit.ts';
import { NOBODY } from '@quorum-operator/operator/controllers/checklist/observe/cluster.ts';

/** Rights in a namespace settle within this time after the binding there was made or taken away. */
const SETTLING_MS = 30_000;

/** A span of time, ms; one that is open ends by an event. */
interface Span {
  from: number;
  to: number;
  endsBy?: 'gone' | 'bound' | undefined;
}

/**
 * Requests of the operator that were refused (403) although its rights were not just changing: not within half a minute of a
 * change of the RoleBinding by which it has rights in the namespace, nor before the first one in a new namespace, nor while the namespace
 * was being deleted, in which nobody may create anything.
 */
export function unexplainedRefusals(entries: readonly AuditEntry[], user: string, binding: string): AuditEntry[] {
  const spans = new Map<string, Span[]>();
  for (const entry of entries) {
    const { namespace, event } = rightsEvent(entry, binding) ?? {};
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
  return entries.filter(({ code, user: who, namespace, name, time }) => {
    // What the checklist asks for must be refused.
    if (code !== 403 || who !== user || name === NOBODY) return false;
    const moment = Date.parse(time);
    return !(spans.get(namespace ?? '') ?? []).some(({ from, to }) => from < moment && moment < to);
  });
}

type RightsEvent = 'new' | 'bound' | 'changed' | 'going' | 'gone';

/** The namespace whose rights a request changed: its binding was written, or it came, was told to go, or went. */
function rightsEvent(
  { verb, resource, name, namespace, code }: AuditEntry,
  binding: string,
): { namespace: string | undefined; event: RightsEvent } | undefined {
  if (code >= 400 || ['get', 'list', 'watch'].includes(verb)) return undefined;
  if (resource === 'namespaces') {
    return { namespace: name, event: verb === 'delete' ? 'going' : code === 201 ? 'new' : 'changed' };
  }
  if (resource === 'namespaces/finalize') return { namespace: name, event: 'gone' };
  if (resource !== 'rolebindings') return undefined;
  if (verb === 'deletecollection' || (name === binding && verb === 'delete')) return { namespace, event: 'changed' };
  return name === binding ? { namespace, event: 'bound' } : undefined;
}
