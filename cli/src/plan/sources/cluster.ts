import { kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { GROUP, objectNames } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import { KubeApiError, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import { collectionPath, objectPath } from '@quorum-operator/common/kube/paths.ts';
import {
  CONFIGMAPS,
  NAMESPACES,
  PERSISTENTVOLUMECLAIMS,
  STATEFULSETS,
  STORAGECLASSES,
} from '@quorum-operator/common/kube/resources.ts';
import { type Key, type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { namespacesOf } from '@quorum-operator/operator/domain/directory/claims.ts';
import { requestedImages } from '@quorum-operator/operator/domain/workload/pod-template/requested-images.ts';
import { explainMissingPermission, missingPermission } from '../../base/errors.ts';
import { membersOf, type NetworkState, readNetwork } from '../../cluster/read.ts';
import { admitAll, type Entry } from '../../manifests/entries.ts';
import { titleOf } from '../../manifests/identify.ts';
import { fieldPath } from '../../manifests/problem.ts';
import { listed } from '../effect.ts';
import { type Baseline, byTitle, type DryRun, type Input, networkOf, type Resource } from '../revision.ts';

/**
 * Reads the networks that the manifests name. It reads no Secret, and writes only in dry runs.
 * @throws Error if the user may not read the Consortiums, or a namespace in which the manifests have a resource
 */
export async function readCluster(client: KubeClient, input: Input): Promise<Baseline> {
  const cluster = new Cluster(client);
  const { entries } = admitAll(input.manifests, { namespace: input.namespace });
  const submitted = entries.flatMap(({ submitted }) => (submitted as Resource | undefined) ?? []);
  const proposed = entries.flatMap(({ admitted }) => (admitted as Resource | undefined) ?? []);
  const state = await cluster.readResources(submitted, new Set(proposed.map(networkOf)));
  const titles = new Set(submitted.map(titleOf));
  const all = [...state.consortiums, ...membersOf(state)];
  const networks = new Set([...proposed, ...all.filter((one) => titles.has(titleOf(one)))].map(networkOf));
  // Other Consortiums stay, because they hold namespaces.
  const resources = all
    .filter((one) => one.kind === 'Consortium' || networks.has(networkOf(one)))
    .sort((one, other) => one.metadata.creationTimestamp!.localeCompare(other.metadata.creationTimestamp!));
  const own = resources.filter((one) => networks.has(networkOf(one)));
  const context = await cluster.readContext(own, proposed);
  const unready = own.filter(
    ({ status }) => status?.conditions?.find(({ type }) => type === 'Ready')?.status !== 'True',
  );
  if (unready.length > 0)
    cluster.unknown.add(
      `The plan assumes a healthy network, but these are not Ready: ${listed(unready.map(titleOf))}.`,
    );
  const defaultImages = await cluster.readDefaultImages(own);
  return { resources: byTitle(resources), context: byTitle(context), defaultImages, unknown: cluster.unknown, cluster };
}

class Cluster {
  readonly unknown = new Set<string>();
  readonly #client: KubeClient;

  constructor(client: KubeClient) {
    this.#client = client;
  }

  /** Reads cluster-wide, or else in the namespaces of the manifests and of their networks. */
  async readResources(submitted: readonly Resource[], networks: ReadonlySet<string>): Promise<NetworkState> {
    const everywhere = await readNetwork(this.#client);
    if (everywhere.missing.length === 0) return everywhere;
    const own = new Set(submitted.flatMap(({ metadata }) => metadata.namespace ?? []));
    const hosted = everywhere.consortiums.filter(({ metadata }) => networks.has(metadata.name)).flatMap(namespacesOf);
    const namespaces = new Set([...own, ...hosted.map(({ namespace }) => namespace)]);
    const state = await readNetwork(this.#client, [...namespaces]);
    const needed = state.missing.find(({ namespace }) => namespace === undefined || own.has(namespace));
    if (needed) throw new Error(explainMissingPermission(needed));
    const unread = [...new Set(state.missing.map(({ namespace }) => namespace!))];
    if (unread.length > 0)
      this.unknown.add(`Effects in namespaces that you may not read are missing: ${listed(unread)}.`);
    return state;
  }

  /** Reads the ConfigMaps that the resources name, and the Namespaces that a Consortium claims for the first time. */
  async readContext(stored: readonly Resource[], proposed: readonly Resource[]): Promise<KubeObject[]> {
    const claims = (of: readonly Resource[]): string[] =>
      of.flatMap((one) => (one.kind === 'Consortium' ? namespacesOf(one) : [])).map(({ namespace }) => namespace);
    const claimed = new Set(claims(stored));
    const keys = [
      ...claims(proposed).flatMap((name) => (claimed.has(name) ? [] : { kind: 'Namespace', metadata: { name } })),
      ...[...stored, ...proposed].flatMap(configMapsOf).map((metadata) => ({ kind: 'ConfigMap', metadata })),
    ];
    const found = await mapConcurrently([...byTitle(keys as KubeObject[]).values()], ({ kind, metadata }) =>
      this.#get<KubeObject>(kind === 'Namespace' ? NAMESPACES : CONFIGMAPS, metadata),
    );
    return found.flatMap((one) => one ?? []);
  }

  /** Lets the plan see that an image which is written out, or left out, is the one that runs already. */
  async readDefaultImages(resources: readonly Resource[]): Promise<Baseline['defaultImages']> {
    const users = new Map(resources.flatMap(defaultImageOf).map((use) => [use.setting, use]));
    const found = await mapConcurrently([...users.values()], async ({ setting, key, container }) => {
      const image = requestedImages((await this.#get(STATEFULSETS, key))?.spec.template).get(container);
      return image === undefined ? [] : [[setting, image]];
    });
    return Object.fromEntries(found.flat());
  }

  dryRun({ definition, submitted }: Entry, stored: Resource | undefined): Promise<DryRun> {
    const type = definition!.resource;
    const { metadata, spec } = submitted as Resource;
    if (!stored)
      return this.#verdict(this.#write('POST', collectionPath(type, metadata.namespace ?? undefined), submitted!));
    const others = Object.entries(stored.metadata.annotations ?? {}).filter(([name]) => !name.startsWith(`${GROUP}/`));
    // A patch needs no resourceVersion, which changes whenever the operator reports a block.
    const patch = Object.entries({
      '/spec': spec,
      '/metadata/annotations': { ...Object.fromEntries(others), ...metadata.annotations },
      '/metadata/labels': { ...stored.metadata.labels, ...metadata.labels },
    }).map(([path, value]) => ({ op: 'add', path, value }));
    return this.#verdict(this.#write('PATCH', objectPath(type, keyOf(stored)), patch));
  }

  dryRunDeletion(stored: Resource): Promise<DryRun> {
    const { resource } = kindDefinitions.find((one) => one.resource.kind === stored.kind)!;
    const options = { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy: 'Background', dryRun: ['All'] };
    return this.#verdict(this.#write('DELETE', objectPath(resource, keyOf(stored)), options).then(() => undefined));
  }

  async fixedClassOf(namespace: string, name: string): Promise<string | undefined> {
    const claim = await this.#get(PERSISTENTVOLUMECLAIMS, { namespace, name });
    if (!claim) return undefined;
    const className = claim.spec.storageClassName;
    if (!className) return '(none)';
    const found = await this.#get(STORAGECLASSES, { name: className });
    return found && !found.allowVolumeExpansion ? className : undefined;
  }

  /** The only method that sends a write, and it always asks for a dry run. */
  #write(method: 'POST' | 'PATCH' | 'DELETE', path: string, body: object): Promise<Resource> {
    const query = { dryRun: 'All', ...(method !== 'DELETE' && { fieldValidation: 'Strict' }) };
    const contentType = method === 'PATCH' ? 'application/json-patch+json' : 'application/json';
    return this.#client.send<Resource>({ method, path, query, body, contentType });
  }

  async #verdict(response: Promise<Resource | undefined>): Promise<DryRun> {
    try {
      return { kind: 'accepted', stored: await response };
    } catch (error) {
      if (!(error instanceof KubeApiError) || error.code >= 500) throw error;
      if (missingPermission(error) || error.isNotFound) {
        const why = error.isNotFound ? 'in a namespace that does not exist yet' : 'that you may not write';
        this.unknown.add(`The cluster's admission policies and quotas were not tried for resources ${why}.`);
        return { kind: 'unknown' };
      }
      const [cause] = error.details?.causes ?? [];
      const problem = {
        severity: 'Error',
        field: fieldPath(cause?.field ?? ''),
        reason: 'RefusedByCluster',
        message: error.serverMessage,
        remedy: '',
      } as const;
      return { kind: 'refused', problem };
    }
  }

  async #get<T extends KubeObject>(type: ResourceType<T>, key: Key): Promise<T | undefined> {
    try {
      return await this.#client.get(type, key);
    } catch (error) {
      const permission = missingPermission(error);
      if (!permission) throw error;
      this.unknown.add(`Checks that read ${permission.resource} are incomplete, because you may not get them.`);
      return undefined;
    }
  }
}

/** The stored copy of an imported genesis is needed because its source may be gone. */
function configMapsOf(resource: Resource): Key[] {
  if (resource.kind === 'Consortium') {
    const { import: source } = resource.spec.genesis;
    const [first] = namespacesOf(resource);
    const copy = first && { namespace: first.namespace, name: objectNames.genesis(resource.metadata.name) };
    return source ? [source.configMapRef, copy].flatMap((key) => key ?? []) : [];
  }
  const issuers =
    resource.kind === 'HsmSigner'
      ? resource.spec.issuers
      : resource.kind === 'QuorumNode'
        ? resource.spec.rpc.issuers
        : [];
  const { namespace } = resource.metadata;
  return issuers.flatMap(({ jwksConfigMapRef: reference }) => (reference ? { namespace, name: reference.name } : []));
}

/** Names the StatefulSet and container in which a resource runs one of the operator's default images. */
function defaultImageOf(resource: Resource): { setting: string; key: Key; container: string }[] {
  const key = keyOf(resource);
  if (resource.kind === 'QuorumNode' && !resource.spec.image)
    return [{ setting: 'defaultQuorumImage', key, container: 'geth' }];
  if (resource.kind === 'TesseraNode' && !resource.spec.image)
    return [{ setting: 'defaultTesseraImage', key, container: 'tessera' }];
  const provision = resource.kind === 'HsmSigner' && resource.spec.database.provision;
  if (!provision || provision.image) return [];
  return [
    { setting: 'defaultPostgresImage', key: { ...key, name: objectNames.postgres(key.name) }, container: 'postgres' },
  ];
}
