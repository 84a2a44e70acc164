import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { GatewayWatch } from '../../domain/gateway-client/gateway-watch.ts';
import { crashOf } from '../../domain/workload/pod-status/crash.ts';
import type { GatewayPolicies } from './policies.ts';

/** Cache lifetime of a gateway's response, in milliseconds. Shorter while the gateway enforces outdated policies. */
const CACHE_MS = { same: 20_000, other: 2_000 } as const;

type Deps = Pick<ControllerDeps, 'informers' | 'gateways' | 'now'>;

/** Polls a signer's gateways for the policies that they enforce. */
export class GatewayPolicyWatch {
  readonly #deps: Deps;
  readonly #watch: GatewayWatch;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#watch = new GatewayWatch(deps.gateways, deps.now);
  }

  /** @param hash hash of the policies in the spec */
  async read(namespace: string, signer: string, hash: string): Promise<GatewayPolicies[]> {
    const caConfigMap = this.#deps.informers.of(CONFIGMAPS).get({ namespace, name: objectNames.organizationCa });
    const caBundle = caConfigMap?.data?.['ca.crt'];
    if (typeof caBundle !== 'string') return [];
    const pods = this.#deps.informers
      .of(PODS)
      .list(namespace)
      .filter(({ metadata }) => metadata.labels?.[labels.signer] === signer && !metadata.deletionTimestamp);
    const read = pods.map((pod) => this.#query(namespace, signer, pod, caBundle, hash));
    return (await Promise.all(read)).flatMap((gateway) => gateway ?? []);
  }

  async #query(
    namespace: string,
    signer: string,
    pod: Pod,
    caBundle: string,
    hash: string,
  ): Promise<GatewayPolicies | undefined> {
    const { metadata, status } = pod;
    const address = status?.podIP;
    if (typeof address !== 'string') return undefined;
    const isNode = metadata.labels?.[labels.component] === 'node';
    const instance = metadata.labels?.[labels.instance] ?? metadata.name;
    const key = `${namespace}/${metadata.name}`;
    const last = this.#watch.last(key, metadata.uid)?.status?.signer?.policies?.hash;
    const target = { address, servername: `${isNode ? instance : signer}.${namespace}.svc`, caBundle };
    const reading = await this.#watch.read(key, metadata.uid!, target, last === hash ? CACHE_MS.same : CACHE_MS.other);
    const node = isNode ? instance : metadata.name;
    const dns = { pod: metadata.name, dns: reading.status?.dns };
    const error = reading.error && (crashOf(pod)?.summary ?? reading.error);
    const signing = reading.status?.signer;
    return { node, policies: signing?.policies, signing, dns, error };
  }
}
