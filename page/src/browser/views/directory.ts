/** The users and the quorum, as the views for administrators read them. */
import { problemOf } from '../api/errors.ts';
import type { ResultOf, Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { type Loading, useLoad } from '../ui/hooks.ts';

export type User = Schemas['User'];
type QuorumView = ResultOf<'get', '/v1/changes'>;
export type Directory = ResultOf<'get', '/v1/users'> & QuorumView & { sessions: Schemas['Session'][] };

/** `reload` also updates the notices above the view. */
export function useDirectory(): Loading<Directory> {
  const { api, refresh } = useApp();
  const directory = useLoad(
    async () => {
      const [users, quorum, sessions] = await Promise.all([
        api.call('get', '/v1/users'),
        api.call('get', '/v1/changes'),
        api.call('get', '/v1/sessions', { query: { all: 'true' } }),
      ]);
      return { ...users, ...quorum, ...sessions };
    },
    () => 5,
  );
  const reload = (): void => {
    directory.reload();
    refresh?.();
  };
  return { ...directory, reload };
}

/** A request that now waits for other administrators. */
export interface Waiting {
  readonly changeId: string;
  /** False if another request came first, and this one is no confirmation of it. */
  readonly isCounted: boolean;
}

/** Turns the refusal `confirmation_required` into an outcome, and rethrows any other error. */
export function asWaiting(error: unknown): Waiting {
  const problem = problemOf(error);
  if (problem?.reason !== 'confirmation_required') throw error;
  return { changeId: String(problem.changeId), isCounted: problem.counted !== false };
}
