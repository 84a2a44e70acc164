/** How the plugin and the page answer the signer's doubts. */
import type { Doubt, DoubtReason } from './doubts.ts';

/** An error's problem details, or a dry run. */
export interface Doubted {
  readonly reason: 'doubtful_payment';
  readonly doubts: readonly Doubt[];
}

/** Sends a request with the reasons that the user has accepted so far, and again after the user accepts further ones. */
export type Accepting = <Result>(send: (accept: DoubtReason[]) => Promise<Result>) => Promise<Result>;

/** @param ask resolves if the user accepts every doubt, and otherwise throws */
export function acceptance(given: readonly DoubtReason[], ask: (refusal: Doubted) => Promise<void>): Accepting {
  const accepted = new Set(given);
  return async (send) => {
    for (;;) {
      const sending = send([...accepted]);
      const outcome = (await sending.catch((error) => error?.problem)) as Doubted | undefined;
      if (outcome?.reason !== 'doubtful_payment' || outcome.doubts.every(({ reason }) => accepted.has(reason)))
        return sending;
      await ask(outcome);
      for (const { reason } of outcome.doubts) accepted.add(reason);
    }
  };
}
