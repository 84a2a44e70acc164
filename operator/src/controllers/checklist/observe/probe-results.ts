import { ports } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { ReachEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import type {
  ConnectionObservation,
  IngressProbeObservation,
  NodeObservation,
  Observations,
  PodObservation,
  SignerObservation,
  TesseraObservation,
} from '../observations.ts';
import { isTransient, podsOf, type WithPods } from '../transient.ts';
import type { Readings } from './readings.ts';

/** Forbidden connections that one pod probes per round. */
const MAX_TARGETS = 6;

export interface Target {
  readonly what: string;
  /** The host name that resolved to the address, if any. */
  readonly name?: string;
  readonly address: string;
  readonly port: number;
  /** A policy allows this connection. */
  readonly listed?: true;
}

export type RequestEgressProbe = (
  target: GatewayTarget,
  targets: readonly { readonly address: string; readonly port: number }[],
) => Promise<readonly ReachEvidence[]>;

type PodProbeResults = {
  egress?: Reading<readonly ConnectionObservation[]>;
  ingressProbe?: Reading<IngressProbeObservation>;
};

/** Latest egress and ingress probe results, by pod UID. The probes run after a round's other observations. */
export class ProbeResults {
  readonly #readings: Readings;
  readonly #egress = new Map<string, Reading<readonly ConnectionObservation[]>>();
  readonly #ingress = new Map<string, Reading<IngressProbeObservation>>();

  constructor(readings: Readings) {
    this.#readings = readings;
  }

  of(uid: string): PodProbeResults {
    const egress = this.#egress.get(uid);
    const ingressProbe = this.#ingress.get(uid);
    return { ...(egress === undefined ? {} : { egress }), ...(ingressProbe === undefined ? {} : { ingressProbe }) };
  }

  async probeEgress(
    observed: Observations,
    requestProbe: RequestEgressProbe,
    targetOf: (subject: NodeObservation | TesseraObservation, pod: PodObservation) => GatewayTarget | undefined,
  ): Promise<void> {
    const subjects = withPods(observed);
    await mapConcurrently(subjects, async ({ subject, pod }) => {
      const gateway = targetOf(subject, pod);
      if (gateway === undefined) return;
      const targets = [...forbidden(subject, observed), ...permitted(subject, observed)];
      const reading = await this.#readings.read(`egress ${pod.uid}`, async () => {
        const found = await requestProbe(
          gateway,
          targets.map(({ address, port }) => ({ address, port })),
        );
        return targets.map(({ what, address, port, listed }): ConnectionObservation => {
          const one = found.find((each) => each.address === address && each.port === port);
          if (one === undefined) throw new Error(`the sidecar did not test the connection to ${what}`);
          return { what, target: address, port, outcome: one.outcome, ...(listed ? { listed } : {}) };
        });
      });
      this.#egress.set(pod.uid, reading);
    });
    this.#forget(new Set([...subjects, ...addressedPods(observed.signers)].map(({ pod }) => pod.uid)));
  }

  recordIngress(found: ReadonlyMap<string, Reading<IngressProbeObservation>>): void {
    for (const [uid, reading] of found) this.#ingress.set(uid, reading);
  }

  #forget(living: ReadonlySet<string>): void {
    // Prune only when large. Entries of other consortiums are refilled by their own rounds, and entries of deleted pods
    // are never read.
    if (this.#egress.size < 5_000) return;
    for (const map of [this.#egress, this.#ingress])
      for (const uid of map.keys()) if (!living.has(uid)) map.delete(uid);
  }
}

interface PodOf<T = NodeObservation | TesseraObservation> {
  readonly subject: T;
  readonly pod: PodObservation;
  readonly transient: boolean;
}

export function withPods(observed: Pick<Observations, 'nodes' | 'tesseras'>): PodOf[] {
  return addressedPods([...observed.nodes, ...observed.tesseras]);
}

export function deployedSigners({ signers }: Pick<Observations, 'signers'>): SignerObservation[] {
  return signers.filter(({ declared }) => declared.spec.placement === 'Deployment');
}

export function addressedPods<T extends WithPods>(subjects: readonly T[]): PodOf<T>[] {
  return subjects.flatMap((subject) =>
    podsOf(subject).flatMap(({ pod }) =>
      pod !== undefined && 'value' in pod && pod.value.address !== undefined
        ? [{ subject, pod: pod.value, transient: isTransient({ pod }) }]
        : [],
    ),
  );
}

/** Destinations that a node or Tessera pod must not reach. */
export function forbidden(
  subject: NodeObservation | TesseraObservation,
  observed: Pick<Observations, 'nodes' | 'tesseras'>,
  apiServer = process.env.KUBERNETES_SERVICE_HOST,
): Target[] {
  const foreignPods = withPods(observed).filter((one) => one.subject.organization !== subject.organization);
  // All pods of a resource share one policy, so one pod per resource is enough.
  const others = [...new Map(foreignPods.map((one) => [one.subject, one])).values()];
  const gateways = others.filter((one) => one.subject.kind === 'QuorumNode').slice(0, 2);
  const tesseras = others.filter((one) => one.subject.kind === 'TesseraNode').slice(0, 2);
  return [
    ...(apiServer === undefined ? [] : [{ what: 'API server', address: apiServer, port: 443 }]),
    { what: 'cloud metadata service', address: '169.254.169.254', port: 80 },
    ...gateways.map(({ subject: { name }, pod }) => ({
      what: `gateway of ${name}`,
      address: pod.address!,
      port: ports.gateway,
    })),
    ...tesseras.map(({ subject: { name }, pod }) => ({
      what: `Q2T of ${name}`,
      address: pod.address!,
      port: ports.tesseraQ2T,
    })),
  ].slice(0, MAX_TARGETS);
}

/** One allowed destination of each kind. Reaching them proves that a policy blocks the forbidden connections. */
export function permitted(
  subject: NodeObservation | TesseraObservation,
  observed: Pick<Observations, 'nodes' | 'tesseras'>,
): Target[] {
  const ready = withPods(observed).filter((one) => one.subject !== subject && one.pod.ready && !one.transient);
  const first = (
    kind: string,
    port: number,
    of: (other: NodeObservation | TesseraObservation) => boolean,
  ): Target[] => {
    const found = ready.find((one) => of(one.subject));
    return found === undefined
      ? []
      : [{ what: `${kind} of ${found.subject.name}`, address: found.pod.address!, port, listed: true }];
  };
  const isOwn = (other: NodeObservation | TesseraObservation) => other.organization === subject.organization;
  if (subject.kind === 'QuorumNode') {
    const { name, namespace = subject.namespace } = subject.declared.spec.tesseraRef ?? {};
    const isOwnTessera = (other: NodeObservation | TesseraObservation) =>
      other.kind === 'TesseraNode' && other.name === name && other.namespace === namespace;
    return [
      ...first('gateway', ports.gateway, (other) => other.kind === 'QuorumNode' && isOwn(other)),
      ...first('Q2T', ports.tesseraQ2T, isOwnTessera),
    ];
  }
  const signers = subject.declared.spec.keys.flatMap(({ hsmSealed }) => hsmSealed?.signerRef.name ?? []);
  const unsealsKeys = (other: NodeObservation | TesseraObservation) =>
    other.kind === 'QuorumNode' && isOwn(other) && signers.includes(other.declared.spec.signerRef?.name ?? '');
  return [
    ...first('P2P', ports.tesseraPeer, (other) => other.kind === 'TesseraNode'),
    ...first('ops', ports.ops, unsealsKeys),
  ];
}
