import type { Schemas } from './types.ts';

type Problem = Schemas['Problem'] & { errors?: Schemas['FileProblem'][]; retryAfterSeconds?: number };

export class GatewayError extends Error {
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.title);
    this.problem = problem;
  }
}

/** Also stands for a cut-off response, or a page from an ingress controller. The request may have been executed. */
export class NoResponseError extends Error {
  override message = 'The gateway did not respond. Check your connection.';
}

/** A lost response to a request that writes. */
export class OutcomeUnknownError extends NoResponseError {
  /** @param effect what the request may have done, as a sentence */
  constructor(effect: string) {
    super();
    this.message = `The gateway did not respond. ${effect} It is safe to try again.`;
  }
}

/** The user closed the password dialog, or signed out. */
export class CancelledError extends Error {}

export const problemOf = (error: unknown): Problem | undefined =>
  error instanceof GatewayError ? error.problem : undefined;

export const isOutdated = (error: unknown): boolean => problemOf(error)?.reason === 'review_outdated';

/** Whether a request that failed with this error may have been executed. */
export function isInDoubt(error: unknown): boolean {
  return !(error instanceof CancelledError) && (problemOf(error)?.status ?? 500) >= 500;
}
