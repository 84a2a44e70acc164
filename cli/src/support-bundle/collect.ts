import {
  CHECKLISTREPORTS,
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { GROUP, LEASE_NAME, labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeNode, Pod } from '@quorum-operator/common/kube/manifests.ts';
import * as builtIn from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { explain } from '../base/errors.ts';
import { namespaceOf, organizationsIn } from '../cluster/namespaces.ts';
import { secretValues } from './secret-values.ts';

/** The kinds that the operator and its chart create. Secrets are not among them. */
const CHILDREN: readonly ResourceType[] = [
  builtIn.PODS,
  builtIn.STATEFULSETS,
  builtIn.DEPLOYMENTS,
  builtIn.JOBS,
  builtIn.SERVICES,
  builtIn.CONFIGMAPS,
  builtIn.PERSISTENTVOLUMECLAIMS,
  builtIn.NETWORKPOLICIES,
  builtIn.PODDISRUPTIONBUDGETS,
  builtIn.RESOURCEQUOTAS,
  builtIn.LIMITRANGES,
];
const OF_OPERATOR = `${labels.name}=quorum-operator`;
const DEFAULT_OPERATOR_NAMESPACE = 'quorum-system';

export interface Selection {
  /** Empty selects all. */
  readonly namespaces: readonly string[];
  readonly operatorNamespace: string | undefined;
}

export interface Omission {
  readonly what: string;
  readonly why: string;
}

/** Reads the objects of a support bundle. A failed request is recorded in `omitted`, and does not stop the others. */
export class Collector {
  readonly objects: KubeObject[] = [];
  readonly omitted: Omission[] = [];
  /** The organizations' namespaces and the operator's. */
  readonly namespaces = new Set<string>();
  readonly #client: KubeClient;
  readonly #uids = new Set<string | undefined>();

  constructor(client: KubeClient) {
    this.#client = client;
  }

  of<T extends KubeObject>({ kind }: ResourceType<T>): T[] {
    return this.objects.filter((object): object is T => object.kind === kind);
  }

  async collect(selection: Selection): Promise<void> {
    const [organizations, reported] = await this.#customResources(selection.namespaces);
    const operators = selection.operatorNamespace ? [selection.operatorNamespace] : await this.#findOperator(reported);
    for (const namespace of organizations) await this.#organization(namespace);
    for (const namespace of operators) await this.#operator(namespace);
    // Events of cluster-scoped resources are stored in the default namespace.
    const names = new Set(this.of(CONSORTIUMS).map(({ metadata }) => metadata.name));
    const events = await this.#list(builtIn.CORE_EVENTS, 'default');
    this.#keep(events.filter(({ involvedObject: on }) => on.apiVersion?.startsWith(GROUP) && names.has(on.name ?? '')));
    const hosts = new Set(this.of<Pod>(builtIn.PODS).map(({ spec }) => spec.nodeName));
    const nodes = await this.#list<KubeNode>(builtIn.NODES);
    this.#keep(
      nodes
        .filter(({ metadata }) => hosts.has(metadata.name))
        .map((node) => ({ ...node, status: { ...node.status, images: undefined } })),
    );
  }

  /** Reads the values of all Secrets in the collected namespaces. Throws if one cannot be read. */
  async secretValues(): Promise<(string | Buffer)[]> {
    const lists = [...this.namespaces].map((namespace) => this.#client.listAll(builtIn.SECRETS, { namespace }));
    return (await Promise.all(lists)).flatMap(({ items }) => items.flatMap(secretValues));
  }

  /** Returns the organizations' namespaces, and the operator's according to the resources' status. */
  async #customResources(selected: readonly string[]): Promise<[string[], string[]]> {
    const inScope = async <T extends KubeObject>(type: ResourceType<T>): Promise<T[]> =>
      (await Promise.all((selected.length > 0 ? selected : [undefined]).map((one) => this.#list(type, one)))).flat();
    const [all, reports, backups, ...kinds] = await Promise.all([
      this.#list(CONSORTIUMS),
      this.#list(CHECKLISTREPORTS),
      inScope(QUORUMBACKUPS),
      inScope(QUORUMNODES),
      inScope(TESSERANODES),
      inScope(HSMSIGNERS),
    ]);
    const members = kinds.flat();
    const consortiums = all.filter(
      (one) => selected.length === 0 || organizationsIn(one, selected, members).length > 0,
    );
    const names = new Set(consortiums.map(({ metadata }) => metadata.name));
    this.#keep([...consortiums, ...reports.filter(({ metadata }) => names.has(metadata.name)), ...members, ...backups]);
    const used = [
      ...consortiums.flatMap((one) => one.spec.organizations.flatMap(({ name }) => namespaceOf(one, name) ?? [])),
      ...[...members, ...backups].map(({ metadata }) => metadata.namespace),
    ];
    const reported = [...all, ...members].flatMap(({ status }) => status?.operatorNamespace ?? []);
    return [[...new Set(selected.length > 0 ? selected : used)], reported];
  }

  /** An operator that never started has written no status, so its Deployment is searched too. */
  async #findOperator(reported: readonly string[]): Promise<string[]> {
    const found = await this.#client.listAll(builtIn.DEPLOYMENTS, { labelSelector: OF_OPERATOR }).then(
      ({ items }) => items.map(({ metadata }) => metadata.namespace),
      () => [],
    );
    const namespaces = [...new Set([...reported, ...found])];
    return namespaces.length > 0 ? namespaces : [DEFAULT_OPERATOR_NAMESPACE];
  }

  async #organization(namespace: string): Promise<void> {
    this.namespaces.add(namespace);
    const lists = CHILDREN.map((type) => this.#list(type, namespace, `${labels.managedBy}=${MANAGED_BY}`));
    this.#keep((await Promise.all([...lists, this.#list(builtIn.CORE_EVENTS, namespace)])).flat());
    const read = () => this.#client.get(builtIn.NAMESPACES, { name: namespace });
    this.#keep([(await this.attempt(`namespace ${namespace}`, read)) ?? []].flat());
  }

  /** The operator may share its namespace with other programs, whose objects and events are left out. */
  async #operator(namespace: string): Promise<void> {
    this.namespaces.add(namespace);
    const own = (await Promise.all(CHILDREN.map((type) => this.#list(type, namespace, OF_OPERATOR)))).flat();
    const leases = await this.#list(builtIn.LEASES, namespace);
    const events = await this.#list(builtIn.CORE_EVENTS, namespace);
    this.#keep([
      ...own,
      ...leases.filter(({ metadata: { name } }) => name === LEASE_NAME || name.startsWith('rollout-')),
      ...events.filter(({ involvedObject }) => involvedObject.name?.includes('quorum')),
    ]);
    if (!own.some(({ kind }) => kind === 'Pod')) {
      const why = `no pod of the operator was found in namespace ${namespace}. If it runs elsewhere, pass --operator-namespace`;
      this.omitted.push({ what: "the operator's log", why });
    }
  }

  #keep(objects: readonly KubeObject[]): void {
    for (const object of objects) {
      if (!this.#uids.has(object.metadata.uid)) this.objects.push(object);
      this.#uids.add(object.metadata.uid);
    }
  }

  async #list<T extends KubeObject>(type: ResourceType<T>, namespace?: string, labelSelector?: string): Promise<T[]> {
    const what = namespace === undefined ? type.plural : `${type.plural} in ${namespace}`;
    return (await this.attempt(what, () => this.#client.listAll(type, { namespace, labelSelector })))?.items ?? [];
  }

  async attempt<T>(what: string, read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      this.omitted.push({ what, why: explain(error) });
      return undefined;
    }
  }
}
