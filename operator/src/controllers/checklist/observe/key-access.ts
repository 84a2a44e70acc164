import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { HSMSIGNERS, QUORUMBACKUPS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import {
  CLUSTERROLEBINDINGS,
  CLUSTERROLES,
  NAMESPACES,
  PERSISTENTVOLUMECLAIMS,
  PODS,
  ROLEBINDINGS,
  ROLES,
  SECRETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { listAccepted } from '../../../domain/directory/accepted.ts';
import { namespacesOf } from '../../../domain/directory/claims.ts';
import {
  type Binding,
  bindingExposures,
  foreignSubjects,
  type Guarded,
  type KeyExposure,
  kindAndName,
  podExposures,
  type Rule,
} from '../../../domain/key-access/exposures.ts';
import type { Readings } from './readings.ts';

/** Minimum interval between listings: once per round, however often pods change. */
const INTERVAL_SECONDS = 15;

/** Admission keeps both labels off the pods of applications. */
const OTHER_PODS = `${labels.managedBy}!=${MANAGED_BY},!${labels.component}`;

/** Finds the pods and bindings that expose keys, by organization. An organization that is not prepared yet is omitted. */
export async function observeKeyAccess(
  deps: ReadDeps,
  readings: Readings,
  consortium: Consortium,
): Promise<Map<string, Reading<KeyExposure[]>>> {
  const rbac = new RbacReader(deps.client);
  const byOrganization = Map.groupBy(namespacesOf(consortium), ({ organization }) => organization.name);
  const entries = await mapConcurrently([...byOrganization], async ([organization, places]) => {
    const own = places.map(({ namespace }) => namespace);
    if (!own.every((namespace) => deps.informers.isFollowing(namespace))) return [];
    const reading = await readings.readCached(
      `key access ${consortium.metadata.name}/${organization}`,
      INTERVAL_SECONDS,
      async () => {
        const guarded = own.map((namespace) => guardedIn(deps, namespace));
        return (await Promise.all(guarded.map((one) => readExposures(deps, rbac, one, own)))).flat();
      },
    );
    return [[organization, reading] as const];
  });
  return new Map(entries.flat());
}

function guardedIn({ informers }: ReadDeps, namespace: string): Guarded {
  const resources = [
    ...listAccepted(informers, QUORUMNODES, namespace),
    ...listAccepted(informers, HSMSIGNERS, namespace),
    ...listAccepted(informers, TESSERANODES, namespace),
    ...listAccepted(informers, QUORUMBACKUPS, namespace),
  ];
  const managed = [...informers.of(SECRETS).list(namespace), ...informers.of(PERSISTENTVOLUMECLAIMS).list(namespace)];
  return { namespace, resources, managed: new Set(managed.map(kindAndName)) };
}

/** Finished pods count, because they are all that a CronJob shows between its runs. */
async function readExposures(
  { client, informers }: ReadDeps,
  rbac: RbacReader,
  guarded: Guarded,
  ownNamespaces: readonly string[],
): Promise<KeyExposure[]> {
  const { namespace } = guarded;
  const isForeign = (name: string): boolean =>
    !ownNamespaces.includes(name) &&
    informers.of(NAMESPACES).get({ name })?.metadata.labels?.[labels.organization] !== undefined;
  const [pods, bindings] = await Promise.all([
    client.listAll(PODS, { namespace, labelSelector: OTHER_PODS }),
    rbac.bindingsIn(namespace),
  ]);
  const granted = bindings.map(async (binding) => {
    const subjects = foreignSubjects(binding, isForeign);
    return subjects.length === 0 ? [] : bindingExposures(guarded, binding, subjects, await rbac.rulesOf(binding));
  });
  return [...(await Promise.all(granted)).flat(), ...pods.items.flatMap((pod) => podExposures(guarded, pod))];
}

/** Reads RBAC for one round. Cluster-scoped objects are read once for all organizations. */
class RbacReader {
  readonly #client: ReadDeps['client'];
  readonly #clusterRules = new Map<string, Promise<readonly Rule[]>>();
  #clusterBindings: Promise<{ items: Binding[] }> | undefined;

  constructor(client: ReadDeps['client']) {
    this.#client = client;
  }

  async bindingsIn(namespace: string): Promise<Binding[]> {
    this.#clusterBindings ??= this.#client.listAll(CLUSTERROLEBINDINGS);
    const lists = await Promise.all([this.#client.listAll(ROLEBINDINGS, { namespace }), this.#clusterBindings]);
    return lists.flatMap(({ items }) => items);
  }

  /** Empty if the role does not exist. */
  async rulesOf({ metadata: { namespace }, roleRef: { kind, name } }: Binding): Promise<readonly Rule[]> {
    if (kind === 'Role') {
      // The operator may list Roles, but not get them.
      const { items } = await this.#client.listAll(ROLES, { namespace });
      return items.find(({ metadata }) => metadata.name === name)?.rules ?? [];
    }
    const rules =
      this.#clusterRules.get(name) ?? this.#client.get(CLUSTERROLES, { name }).then((role) => role?.rules ?? []);
    this.#clusterRules.set(name, rules);
    return rules;
  }
}
