import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import { type Configuration, hasSameSource, isSame, issuerName } from './configuration.ts';

/** The issuers whose tokens a gateway accepts while the administrator quorum is on, by purpose. */
export interface AcceptedIssuers {
  /** For every request: the confirmed entries, with those of their keys that are still declared. */
  readonly all: readonly LoadedIssuer[];
  /** Includes removed keys, so that an editor cannot keep the administrators from confirming or vetoing. */
  readonly votes: readonly LoadedIssuer[];
  /** Includes unconfirmed entries, because the confirmed provider may be gone. */
  readonly recovery: readonly LoadedIssuer[];
  /** Whether tokens count only for votes because the database is not accepted. */
  readonly awaitsDatabase?: boolean;
}

/** @param isAccepted false for another database, whose confirmed keys may be outdated or missing */
export function acceptedIssuersAt(
  node: string,
  confirmed: Configuration,
  declared: readonly LoadedIssuer[],
  isAccepted: boolean,
): AcceptedIssuers {
  const own = Object.values(confirmed.issuers).filter((entry) =>
    entry.node === undefined ? !confirmed.issuers[issuerName({ ...entry, node })] : entry.node === node,
  );
  const all: LoadedIssuer[] = [];
  const votes = isAccepted ? [] : [...declared];
  for (const entry of own) {
    const current = declared.find(({ issuer }) => issuer === entry.issuer);
    const keys = current?.jwks.keys ?? [];
    if (hasSameSource(entry, current)) {
      all.push({ ...entry, jwks: { keys } });
      continue;
    }
    const kept = entry.jwks.keys.filter((key) => keys.some((other) => isSame(key, other)));
    if (kept.length > 0) all.push({ ...entry, fetched: false, jwks: { keys: kept } });
    votes.push(entry);
  }
  return { all, votes, recovery: [...votes, ...declared], awaitsDatabase: !isAccepted };
}
