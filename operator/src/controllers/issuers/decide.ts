import { tokenRulesOf } from '@quorum-operator/common/api/token-rules.ts';
import { type DeclaredIssuer, isFetched } from '../../domain/gateway/issuers.ts';
import type { FetchOutcome, StoredIssuers } from '../../domain/gateway/issuers-secret.ts';
import { issuerReasons } from '../../domain/reasons/issuers.ts';
import type { EventNote } from '../../runtime/events.ts';
import { HostNotAllowedError } from './documents.ts';
import type { KeysResult } from './key-sources.ts';

export interface ReadIssuer extends DeclaredIssuer {
  /** Undefined while the first read is in progress. */
  readonly result: KeysResult | undefined;
}

/** An issuer whose keys cannot be read keeps the stored ones. An issuer that is no longer declared is dropped. */
export function nextIssuers(read: readonly ReadIssuer[], stored: StoredIssuers): StoredIssuers {
  const issuers = read.map(({ spec, audience, result }) => ({
    issuer: spec.issuer,
    audience,
    ...tokenRulesOf(spec),
    jwks: result?.kind === 'ok' ? result.jwks : (entryFor(stored.issuers, spec.issuer)?.jwks ?? { keys: [] }),
    ...(isFetched(spec) ? { fetched: true } : {}),
  }));
  const fetches = read
    .filter(({ spec }) => isFetched(spec))
    .flatMap(({ spec: { issuer }, result }) =>
      result ? outcome(issuer, result) : (entryFor(stored.fetches, issuer) ?? []),
    );
  // Stored keys keep their source. Otherwise a failing fetch would pass an editor's keys off as the provider's.
  const origins = read.map(({ spec: { issuer }, node, result }) => ({
    issuer,
    node,
    keySource: (result?.kind === 'ok' ? result : entryFor(stored.origins ?? [], issuer))?.keySource,
  }));
  return { issuers, origins, fetches };
}

function outcome(issuer: string, result: KeysResult): FetchOutcome {
  if (result.kind === 'ok') {
    const ids = result.jwks.keys.map(({ kid }) => kid ?? '(no kid)').join(', ');
    return { issuer, reason: issuerReasons.JwksFetched, message: ids.slice(0, 512) };
  }
  const { error } = result;
  const reason =
    error instanceof HostNotAllowedError ? issuerReasons.JwksHostNotAllowed : issuerReasons.JwksFetchFailed;
  return { issuer, reason, message: error.message };
}

export function fetchEvents(before: StoredIssuers, after: StoredIssuers): EventNote[] {
  return after.fetches
    .filter(({ issuer, message }) => entryFor(before.fetches, issuer)?.message !== message)
    .map(({ issuer, reason, message }) =>
      reason === issuerReasons.JwksFetched
        ? { type: 'Normal', reason, action: 'FetchKeys', message: `The keys of ${issuer} are now: ${message}.` }
        : {
            type: 'Warning',
            reason,
            action: 'FetchKeys',
            message: `The keys of ${issuer} could not be fetched: ${message}.`,
          },
    );
}

function entryFor<T extends { readonly issuer: string }>(list: readonly T[], issuer: string): T | undefined {
  return list.find((entry) => entry.issuer === issuer);
}
