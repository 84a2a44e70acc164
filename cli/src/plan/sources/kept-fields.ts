import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { LAST_APPLIED } from '@quorum-operator/operator/controllers/hsm-signer/policy-default.ts';
import { managersOf } from '@quorum-operator/operator/runtime/managed-fields.ts';
import { isMapping } from '../../manifests/problem.ts';

/** Field managers of edits by hand. An apply removes only the fields that an earlier apply has set. */
const EDITS_BY_HAND = /^kubectl-(patch|edit|quorum|annotate|label)$/;

/** Adds the parts of a stored resource that applying the manifest leaves in place. */
export function withKeptFields(content: Record<string, unknown>, stored: KubeObject | undefined): object {
  if (!stored || !isMapping(content.metadata)) return content;
  const managers = managersOf(stored).filter(({ subresource }) => !subresource);
  const byHand = managers.filter(({ manager = '' }) => EDITS_BY_HAND.test(manager));
  const applied = parseJson(stored.metadata.annotations?.[LAST_APPLIED] ?? '');
  return byHand.reduce((merged, { fieldsV1 }) => keep(merged, stored, fieldsV1, applied), content as unknown) as object;
}

/**
 * @param owned a field set of `managedFields`, whose keys begin with `f:` for a field and `k:` for a list entry
 * @param applied the value of the last client-side apply, which removes what it had and replaces whole lists
 */
function keep(content: unknown, stored: unknown, owned: unknown, applied?: unknown): unknown {
  if (applied !== undefined && (content === undefined || Array.isArray(applied))) return content;
  const keys = Object.keys(Object(owned)).filter((key) => key !== '.');
  const child = (key: string): unknown => (owned as Record<string, unknown>)[key];
  if (keys.length === 0 || stored === undefined) return content ?? stored;
  if (Array.isArray(stored)) {
    const items: unknown[] = Array.isArray(content) ? [...content] : [];
    for (const key of keys.filter((one) => one.startsWith('k:'))) {
      const isEntry = (item: unknown): boolean =>
        Object.entries(JSON.parse(key.slice(2))).every(([name, value]) => Object(item)[name] === value);
      const index = items.findIndex(isEntry);
      if (index >= 0) items[index] = keep(items[index], stored.find(isEntry), child(key));
      else if ('.' in Object(child(key))) items.push(...stored.filter(isEntry));
    }
    return items.length > 0 ? items : content;
  }
  if (!isMapping(stored) || !isMapping(content ?? {})) return content;
  const fields = keys.map((key) => [
    key.slice(2),
    keep(Object(content)[key.slice(2)], stored[key.slice(2)], child(key), Object(applied)[key.slice(2)]),
  ]);
  return { ...Object(content), ...Object.fromEntries(fields.filter(([, value]) => value !== undefined)) };
}
