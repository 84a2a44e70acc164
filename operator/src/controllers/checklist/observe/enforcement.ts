import type { PolicyBreach, Seen } from '../observations.ts';
import { isTransient } from '../transient.ts';

/** A connection that opened this often within the window counts as open until it calms down. */
const FLAPPING = { openings: 3, windowMs: 600_000 } as const;
/** A connection that no probe has reported as open for this long is forgotten. */
const FORGET_MS = 3_600_000;

/** The result of one attempt at a connection that network policies must block. */
interface Attempt {
  /** Describes the connection. Uses the pod's name, so that a restart is not new evidence. */
  readonly what: string;
  readonly open: boolean;
  /** When the probe began, in milliseconds since 1970. */
  readonly at: number;
}

interface Connection {
  open: boolean;
  /** When it was found newly open, within the flapping window. */
  openings: number[];
  lastOpen: number;
}

/**
 * What the probes of all consortiums say about the enforcement of network policies. One agent enforces them for the whole cluster, so a
 * forbidden connection anywhere puts every earlier result in doubt. Only a change counts: a connection that stays open triggers nothing more.
 */
export class Enforcement {
  readonly #connections = new Map<string, Connection>();
  #breach: PolicyBreach | undefined;
  #changedAt = 0;

  /** The newest forbidden connection to have opened. Results from before it cannot pass. */
  get breach(): PolicyBreach | undefined {
    return this.#breach;
  }

  /** When a forbidden connection last opened or closed, in milliseconds since 1970. Probes from before it are due. */
  get changedAt(): number {
    return this.#changedAt;
  }

  /**
   * Takes the probe results of a consortium.
   * @param egressAt when its latest round of egress probes began: results of one round must not outdate each other
   * @returns whether a forbidden connection opened or closed
   */
  record(seen: Pick<Seen, 'now' | 'nodes' | 'tesseras'>, egressAt: Date): boolean {
    const now = seen.now.getTime();
    // After the clock was set back, no probe could be newer than these.
    this.#changedAt = Math.min(this.#changedAt, now);
    if (this.#breach && this.#breach.at > seen.now) this.#breach = { ...this.#breach, at: seen.now };
    for (const [what, { lastOpen }] of this.#connections)
      if (now - lastOpen > FORGET_MS) this.#connections.delete(what);
    const changes = attemptsOf(seen, egressAt).filter((attempt) => this.#update(attempt, now));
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
function attemptsOf({ nodes, tesseras }: Pick<Seen, 'nodes' | 'tesseras'>, egressAt: Date): Attempt[] {
  const pods = [...nodes, ...tesseras.flatMap(({ namespace, pods }) => pods.map((pod) => ({ ...pod, namespace })))];
  return pods
    .filter((pod) => !isTransient(pod))
    .flatMap(({ namespace, name, egress, outsider }) => [
      ...(egress && 'value' in egress ? egress.value : [])
        .filter(({ listed }) => !listed)
        .map(({ what, outcome }) => ({
          what: `${namespace}/${name} reached ${what}`,
          open: outcome === 'open',
          at: egressAt.getTime(),
        })),
      ...(outsider && 'value' in outsider ? outsider.value.tries : []).map(({ what }, _, all) => ({
        what: `an unlisted pod reached ${what} (${namespace}/${name})`,
        // The name of a vault may stand for several addresses.
        open: all.some((one) => one.what === what && one.outcome === 'open'),
        at: outsider!.at.getTime(),
      })),
    ]);
}
