import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { CLOSE_DATABASE } from '@quorum-operator/common/api/signer-database.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { policiesHash, policySettings } from '@quorum-operator/common/policies/document.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { GatewayWatch } from '../../domain/gateway-client/gateway-watch.ts';
import { crashOf } from '../../domain/workload/pod-status/crash.ts';
import { podTarget } from '../../domain/workload/pod-status/gateway-target.ts';
import type { GatewayPolicies } from './policies.ts';

/** Cache lifetime of a gateway's response, in milliseconds. Shorter until the gateway is settled. */
const CACHE_MS = { same: 20_000, other: 2_000 } as const;

type Deps = Pick<ControllerDeps, 'informers' | 'gateways' | 'now'>;

/** Whether a gateway enforces the policies in the spec, and no change of its database is under way. */
export function isSettled({ metadata, spec }: HsmSigner, report: GatewayPolicies['signing']): boolean {
  const { policies, identity, uncompared, databaseReady } = report ?? {};
  if (policies?.hash !== policiesHash(spec.policies, policySettings(spec)) || policies.error) return false;
  if (identity === undefined || databaseReady === false) return databaseReady !== false;
  return identity.state === 'serving' && !uncompared && metadata.annotations?.[CLOSE_DATABASE] !== identity.id;
}

/** Polls a signer's gateways for the policies that they enforce and the database that they use. */
export class GatewayPolicyWatch {
  readonly #deps: Deps;
  readonly #watch: GatewayWatch;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#watch = new GatewayWatch(deps.gateways, deps.now);
  }

  async read(signer: HsmSigner): Promise<GatewayPolicies[]> {
    const { name, namespace } = signer.metadata;
    const pods = this.#deps.informers
      .of(PODS)
      .list(namespace)
      .filter(({ metadata }) => metadata.labels?.[labels.signer] === name && !metadata.deletionTimestamp);
    const read = pods.map((pod) => this.#query(signer, pod));
    return (await Promise.all(read)).flatMap((gateway) => gateway ?? []);
  }

  async #query(signer: HsmSigner, pod: Pod): Promise<GatewayPolicies | undefined> {
    const { name, namespace } = signer.metadata;
    const { metadata, status } = pod;
    const isNode = metadata.labels?.[labels.component] === 'node';
    const instance = metadata.labels?.[labels.instance] ?? metadata.name;
    const target = podTarget(this.#deps.informers, { namespace, name: isNode ? instance : name }, status?.podIP);
    if (!target) return undefined;
    const key = `${namespace}/${metadata.name}`;
    const last = this.#watch.last(key, metadata.uid)?.status;
    const reading = await this.#watch.read(
      key,
      metadata.uid!,
      target,
      isSettled(signer, last?.signer) && last?.upstreamError === undefined ? CACHE_MS.same : CACHE_MS.other,
    );
    const node = isNode ? instance : metadata.name;
    const dns = { pod: metadata.name, dns: reading.status?.dns };
    const error = reading.error && (crashOf(pod)?.summary ?? reading.error);
    const signing = reading.status?.signer;
    return {
      node,
      pod: metadata.name,
      policies: signing?.policies,
      signing,
      dns,
      error,
      unreadable: reading.unreadable,
      nodeError: reading.status?.upstreamError,
    };
  }
}
