import { ports } from '@quorum-operator/common/base/names.ts';
import type { ReachEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { DoorTarget } from '../../../domain/gateway-client/client.ts';
import type { NodeSeen, OutsiderSeen, PodSeen, ReachSeen, Seen, TesseraSeen } from '../observations.ts';
import { isTransient, podsOf } from '../transient.ts';
import { eachOf } from './doors.ts';
import type { Readings } from './readings.ts';

/** Maximum number of forbidden connections that one pod probes per round. */
const MOST_TARGETS = 6;

/** A connection to probe. `what` describes it in reports. */
export interface Target {
  readonly what: string;
  /** The host name that resolved to the address, if any. */
  readonly name?: string;
  readonly address: string;
  readonly port: number;
  /** A policy allows this connection. */
  readonly listed?: true;
}

/** Requests egress probes from a pod's sidecar. */
export type AskReach = (
  target: DoorTarget,
  targets: readonly { readonly address: string; readonly port: number }[],
) => Promise<readonly ReachEvidence[]>;

type Reached = { egress?: Reading<readonly ReachSeen[]>; ingressProbe?: Reading<OutsiderSeen> };

/** Latest egress and ingress probe results, by pod UID. The probes run after a round's other observations. */
export class Reaches {
  readonly #readings: Readings;
  readonly #egress = new Map<string, Reading<readonly ReachSeen[]>>();
  readonly #outsider = new Map<string, Reading<OutsiderSeen>>();

  constructor(readings: Readings) {
    this.#readings = readings;
  }

  of(uid: string): Reached {
    const egress = this.#egress.get(uid);
    const ingressProbe = this.#outsider.get(uid);
    return { ...(egress === undefined ? {} : { egress }), ...(ingressProbe === undefined ? {} : { ingressProbe }) };
  }

  /** Probes each pod's egress to forbidden and to allowed destinations. */
  async lookOut(
    seen: Seen,
    ask: AskReach,
    targetOf: (subject: NodeSeen | TesseraSeen, pod: PodSeen) => DoorTarget | undefined,
  ): Promise<void> {
    const subjects = withPods(seen);
    await eachOf(subjects, async ({ subject, pod }) => {
      const door = targetOf(subject, pod);
      if (door === undefined) return;
      const targets = [...forbidden(subject, seen), ...permitted(subject, seen)];
      const reading = await this.#readings.look(`egress ${pod.uid}`, async () => {
        const found = await ask(
          door,
          targets.map(({ address, port }) => ({ address, port })),
        );
        return targets.map(({ what, address, port, listed }): ReachSeen => {
          const one = found.find((each) => each.address === address && each.port === port);
          if (one === undefined) throw new Error(`the sidecar did not test the connection to ${what}`);
          return { what, target: address, port, outcome: one.outcome, ...(listed ? { listed } : {}) };
        });
      });
      this.#egress.set(pod.uid, reading);
    });
    this.#forget(new Set(subjects.map(({ pod }) => pod.uid)));
  }

  /** Stores the results of an ingress probe. */
  tellOutsider(found: ReadonlyMap<string, Reading<OutsiderSeen>>): void {
    for (const [uid, reading] of found) this.#outsider.set(uid, reading);
  }

  #forget(living: ReadonlySet<string>): void {
    // Prune only when large. Entries of other consortiums are refilled by their own rounds, and entries of deleted pods
    // are never read.
    if (this.#egress.size < 5_000) return;
    for (const map of [this.#egress, this.#outsider])
      for (const uid of map.keys()) if (!living.has(uid)) map.delete(uid);
  }
}

interface PodOf {
  readonly subject: NodeSeen | TesseraSeen;
  readonly pod: PodSeen;
  readonly transient: boolean;
}

/** Lists the node and Tessera pods that have an IP address. */
export function withPods(seen: Pick<Seen, 'nodes' | 'tesseras'>): PodOf[] {
  return [...seen.nodes, ...seen.tesseras].flatMap((subject) =>
    podsOf(subject).flatMap(({ pod }) =>
      pod !== undefined && 'value' in pod && pod.value.address !== undefined
        ? [{ subject, pod: pod.value, transient: isTransient({ pod }) }]
        : [],
    ),
  );
}

/**
 * Lists destinations that a node or Tessera pod must not reach: the API server, the cloud metadata service, and other
 * organizations' gateways and Tesseras.
 */
export function forbidden(
  subject: NodeSeen | TesseraSeen,
  seen: Pick<Seen, 'nodes' | 'tesseras'>,
  apiServer = process.env.KUBERNETES_SERVICE_HOST,
): Target[] {
  const elsewhere = withPods(seen).filter((one) => one.subject.organization !== subject.organization);
  // All pods of a resource share one policy, so one pod per resource is enough.
  const others = [...new Map(elsewhere.map((one) => [one.subject, one])).values()];
  const gateways = others.filter((one) => one.subject.kind === 'QuorumNode').slice(0, 2);
  const managers = others.filter((one) => one.subject.kind === 'TesseraNode').slice(0, 2);
  return [
    ...(apiServer === undefined ? [] : [{ what: 'API server', address: apiServer, port: 443 }]),
    { what: 'cloud metadata service', address: '169.254.169.254', port: 80 },
    ...gateways.map(({ subject: { name }, pod }) => ({
      what: `gateway of ${name}`,
      address: pod.address!,
      port: ports.door,
    })),
    ...managers.map(({ subject: { name }, pod }) => ({
      what: `Q2T of ${name}`,
      address: pod.address!,
      port: ports.tesseraQ2T,
    })),
  ].slice(0, MOST_TARGETS);
}

/**
 * Lists one allowed destination of each kind, within the organization or among the consortium's Tesseras. Reaching them
 * proves that a policy is what blocks the forbidden connections.
 */
export function permitted(subject: NodeSeen | TesseraSeen, seen: Pick<Seen, 'nodes' | 'tesseras'>): Target[] {
  const ready = withPods(seen).filter((one) => one.subject !== subject && one.pod.ready && !one.transient);
  const first = (kind: string, port: number, of: (other: NodeSeen | TesseraSeen) => boolean): Target[] => {
    const found = ready.find((one) => of(one.subject));
    return found === undefined
      ? []
      : [{ what: `${kind} of ${found.subject.name}`, address: found.pod.address!, port, listed: true }];
  };
  const isOwn = (other: NodeSeen | TesseraSeen) => other.organization === subject.organization;
  if (subject.kind === 'QuorumNode') {
    const { name, namespace = subject.namespace } = subject.declared.spec.tesseraRef ?? {};
    const isManager = (other: NodeSeen | TesseraSeen) =>
      other.kind === 'TesseraNode' && other.name === name && other.namespace === namespace;
    return [
      ...first('gateway', ports.door, (other) => other.kind === 'QuorumNode' && isOwn(other)),
      ...first('Q2T', ports.tesseraQ2T, isManager),
    ];
  }
  const signers = subject.declared.spec.keys.flatMap(({ hsmSealed }) => hsmSealed?.signerRef.name ?? []);
  const opensKeys = (other: NodeSeen | TesseraSeen) =>
    other.kind === 'QuorumNode' && isOwn(other) && signers.includes(other.declared.spec.signerRef?.name ?? '');
  return [
    ...first('P2P', ports.tesseraPeer, (other) => other.kind === 'TesseraNode'),
    ...first('ops', ports.ops, opensKeys),
  ];
}
