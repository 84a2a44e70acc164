import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import { unknown } from './control.ts';
import type { Row } from './evaluate.ts';
import type { Observations } from './observations.ts';
import { isTransient, podsOf } from './transient.ts';

/** Time after a hibernation in which pods may still be starting. */
const WAKING_MS = 300_000;

/** Tracks the time in which a consortium's pods cannot be checked: a hibernation, and their start after it. */
export class Hibernations {
  /** Time of the last round during a hibernation, in Unix milliseconds, by consortium. */
  readonly #lastRound = new Map<string, number>();

  /** Returns why the pods cannot be checked, or undefined if they can. */
  cause(consortium: Consortium, { now, nodes, tesseras, signers }: Observations): string | undefined {
    const { name } = consortium.metadata;
    if (isHibernating(consortium)) {
      this.#lastRound.set(name, now.getTime());
      return `Consortium ${name} is hibernated`;
    }
    const pods = [...nodes, ...tesseras, ...signers].flatMap(podsOf);
    const isStarting = pods.some((one) => one.pod === undefined || 'error' in one.pod || isTransient(one));
    if (isStarting && now.getTime() - (this.#lastRound.get(name) ?? 0) < WAKING_MS)
      return `Consortium ${name} is waking`;
    this.forget(name);
    return undefined;
  }

  forget(consortium: string): void {
    this.#lastRound.delete(consortium);
  }
}

/**
 * Makes every verdict that rests on an observation unknown. Without pods, a control could pass for lack of anything to
 * check, or fail for the stop itself. Controls that depend only on declarations and dates keep their verdicts.
 */
export function withoutObservations(rows: readonly Row[], message: string): Row[] {
  const verdict = unknown(message, 'The control is checked again once the network has woken.');
  return rows.map((row) => {
    const { verdict: name, unknown: isUnknown, observedAt, relaxed } = row.verdict;
    const isDeclared = observedAt === undefined && (name === 'NotApplicable' || relaxed);
    return !isUnknown && (row.control.maxAgeSeconds === 0 || isDeclared)
      ? row
      : { ...row, verdict, causes: [{ message }] };
  });
}
