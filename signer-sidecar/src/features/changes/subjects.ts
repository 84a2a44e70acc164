/** Recognizes requests for the same thing. Two changes for one subject would split the votes, so that neither is applied. */
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { ChangeKind } from '@quorum-operator/common/contracts/changes.ts';
import type { Change } from './rows.ts';

interface Terms {
  readonly params: object;
  readonly body: { readonly issuer: string; readonly subject: string };
  readonly state: readonly unknown[];
}

/**
 * The part of the terms that does not depend on the requester or their wording. It includes the state that the request
 * expects, so that an outdated change keeps no new one from being opened. The terms of other kinds have nothing else.
 */
const SUBJECTS: Partial<Record<ChangeKind, (terms: Terms) => unknown>> = {
  unfreeze: ({ state }) => state,
  settle: ({ params }) => params,
  rename: ({ params, state }) => [params, state],
  // The state begins with the requester's issuer and subject.
  invite: ({ body, state }) => [body.issuer, body.subject, state.slice(2)],
  pin: ({ state }) => state.slice(2),
};

export function hasSameSubject(change: Change, { kind, terms }: { kind: ChangeKind; terms: object }): boolean {
  const subjectOf = SUBJECTS[kind];
  if (change.kind !== kind || subjectOf === undefined) return false;
  const [waiting, requested] = [change.terms, sortedJson(terms)].map((text) => sortedJson(subjectOf(JSON.parse(text))));
  return waiting === requested;
}
