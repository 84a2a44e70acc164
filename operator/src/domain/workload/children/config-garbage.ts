import { labels } from '@quorum-operator/common/base/names.ts';
import { CONTROLLERREVISIONS, PODS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../../deps.ts';

/**
 * Deletes the hash-named configuration Secrets that no template, pod or ControllerRevision refers to.
 * @param of the owner, with the label and value that select its configuration Secrets
 */
export async function removeOldConfigurations(
  deps: Pick<ControllerDeps, 'client' | 'informers'>,
  of: { readonly namespace: string; readonly name: string; readonly label: string; readonly value: string },
): Promise<void> {
  const key = { namespace: of.namespace, name: of.name };
  const pods = deps.informers
    .of(PODS)
    .list(of.namespace)
    .filter(({ metadata }) => metadata.labels?.[labels.instance] === of.name);
  const users = [deps.informers.of(STATEFULSETS).get(key), ...pods];
  const text = JSON.stringify(users.map((object) => object?.spec));
  const old = deps.informers
    .of(SECRETS)
    .list(of.namespace)
    .filter(({ metadata }) => metadata.labels?.[labels.instance] === of.name && metadata.labels[of.label] === of.value)
    .filter(({ metadata }) => !text.includes(`"${metadata.name}"`));
  if (old.length === 0) return;
  const revisions = await deps.client.list(CONTROLLERREVISIONS, {
    namespace: of.namespace,
    labelSelector: `${labels.instance}=${of.name}`,
  });
  const named = JSON.stringify(revisions.items.map((revision) => revision.data));
  for (const { metadata } of old) {
    if (named.includes(`"${metadata.name}"`)) continue;
    await deps.client.delete(
      SECRETS,
      { namespace: of.namespace, name: metadata.name },
      { ...(metadata.uid ? { uid: metadata.uid } : {}) },
    );
  }
}
