import type { NodeObservation, Observations, PolicyBreach } from '../observations.ts';
import { deployedSigners } from '../observe/probe-results.ts';
import { isTransient, podsOf } from '../transient.ts';

/** A connection that opened this often within the window counts as open until it stops flapping. */
const FLAPPING = { openings: 3, windowMs: 600_000 } as const;
const FORGET_MS = 3_600_000;

/** The result of one attempt at a connection that NetworkPolicies must block. */
interface Attempt {
  /** Describes the connection. Uses the pod's name, so that a restart is not new evidence. */
  readonly what: string;
  readonly open: boolean;
  /** Start time of the probe, in Unix milliseconds. */
  readonly at: number;
}

interface Connection {
  open: boolean;
  /** Times at which the connection was newly found open, within the flapping window. */
  openings: number[];
  lastOpen: number;
}

/**
 * Tracks the enforcement of NetworkPolicies from the probes of all consortiums. One agent enforces them for the whole
 * cluster, so a forbidden connection anywhere puts every earlier result in doubt. Only a change counts: a connection
 * that stays open triggers nothing more.
 */
export class Enforcement {
  readonly #connections = new Map<string, Connection>();
  #breach: PolicyBreach | undefined;
  #changedAt = 0;

  /** The newest forbidden connection to have opened. Results from before it cannot pass. */
  get breach(): PolicyBreach | undefined {
    return this.#breach;
  }

  /** When a forbidden connection last opened or closed, in Unix milliseconds. Older probes must be repeated. */
  get changedAt(): number {
    return this.#changedAt;
  }

  /**
   * @param egressAt start of the consortium's latest round of egress probes, shared so that results of one round do not
   * outdate each other
   * @returns whether a forbidden connection opened or closed
   */
  record(observed: Pick<Observations, 'now' | 'nodes' | 'tesseras' | 'signers'>, egressAt: Date): boolean {
    const now = observed.now.getTime();
    // If the clock was set back, no probe could ever be newer than these times.
    this.#changedAt = Math.min(this.#changedAt, now);
    if (this.#breach && this.#breach.at > observed.now) this.#breach = { ...this.#breach, at: observed.now };
    for (const [what, { lastOpen }] of this.#connections)
      if (now - lastOpen > FORGET_MS) this.#connections.delete(what);
    const changes = attemptsOf(observed, egressAt).filter((attempt) => this.#update(attempt, now));
    for (const { what, open, at } of changes) {
      this.#changedAt = Math.max(this.#changedAt, at);
      if (open && at > (this.#breach?.at.getTime() ?? 0)) this.#breach = { what, at: new Date(at) };
    }
    return changes.length > 0;
  }

  /** @returns whether the state of the connection changed */
  #update({ what, open }: Attempt, now: number): boolean {
    const known = this.#connections.get(what);
    const wasOpen = known?.open ?? false;
    const recent = (known?.openings ?? []).filter((time) => now - time < FLAPPING.windowMs);
    if (open) {
      this.#connections.set(what, { open, openings: wasOpen ? recent : [...recent, now], lastOpen: now });
      return !wasOpen;
    }
    if (!known?.open || recent.length >= FLAPPING.openings) return false;
    known.open = false;
    return true;
  }
}

/** Pods that start or stop are left out: a network plugin may apply policies to a new pod with a delay. */
function attemptsOf(observed: Pick<Observations, 'nodes' | 'tesseras' | 'signers'>, egressAt: Date): Attempt[] {
  const pods: Pick<NodeObservation, 'namespace' | 'name' | 'pod' | 'evidence' | 'egress' | 'ingressProbe'>[] = [
    ...observed.nodes,
    ...observed.tesseras,
    ...deployedSigners(observed),
  ].flatMap((subject) => podsOf(subject).map((pod) => ({ ...pod, namespace: subject.namespace })));
  return pods
    .filter((pod) => !isTransient(pod))
    .flatMap(({ namespace, name, egress, ingressProbe }) => [
      ...(egress && 'value' in egress ? egress.value : [])
        .filter(({ listed }) => !listed)
        .map(({ what, outcome }) => ({
          what: `${namespace}/${name} reached ${what}`,
          open: outcome === 'open',
          at: egressAt.getTime(),
        })),
      ...(ingressProbe && 'value' in ingressProbe ? ingressProbe.value.tries : []).map(({ what }, _, all) => ({
        what: `an unlisted pod reached ${what} (${namespace}/${name})`,
        // A vault's host name may resolve to several addresses.
        open: all.some((one) => one.what === what && one.outcome === 'open'),
        at: ingressProbe!.at.getTime(),
      })),
    ]);
}
