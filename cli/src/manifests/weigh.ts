import type { Entry } from './entries.ts';
import type { Problem } from './problem.ts';

export interface Tolerance {
  /** Whether resources that the input names may be elsewhere. */
  readonly partial?: boolean;
  /** Reasons of the operator that count as warnings. */
  readonly warn?: readonly string[];
}

/** Includes undefined for a document that cannot be read, which may be of any kind. */
export function refusedKinds(entries: readonly Entry[]): Set<string | undefined> {
  return new Set(entries.flatMap((entry) => (entry.admitted ? [] : [entry.definition?.resource.kind])));
}

/** Lowers the severity of a missing resource that may exist after all, and of the reasons that the user accepts. */
export function weigh(problem: Problem, refused: ReadonlySet<string | undefined>, options: Tolerance): Problem {
  const { absent, reason, severity, remedy } = problem;
  if (absent !== undefined && options.partial) {
    const message =
      absent === 'Consortium'
        ? "The Consortium is not in the input. Without it, the resource's references are not checked either."
        : `In the input alone: ${problem.message}`;
    return { ...problem, severity: 'NotChecked', message, remedy: `Add the ${absent} to the input to check it.` };
  }
  if (absent !== undefined && (refused.has(absent) || refused.has(undefined))) {
    const message = `The ${absent} is missing, or is one of the manifests with errors.`;
    return { ...problem, severity: 'NotChecked', message, remedy: 'Correct the errors, and validate again.' };
  }
  if (severity === 'Error' && options.warn?.includes(reason)) return { ...problem, severity: 'Warning' };
  return absent === undefined
    ? problem
    : { ...problem, remedy: `${remedy} If the ${absent} is kept elsewhere, pass --partial.` };
}
