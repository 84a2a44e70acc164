import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Scopes } from './scopes.ts';

/** `issuer` and `subject` together identify a user for limits, idempotency keys and auditing. */
export interface Identity {
  /** A `ticket` is a read-only WebSocket credential issued to a token holder. */
  kind: 'token' | 'certificate' | 'ticket';
  issuer: string;
  subject: string;
  scopes: Scopes;
  /** Roles as signing policies name them: from the issuer's role claims, with its `rolePrefix`. */
  roles?: readonly string[];
  /** The OAuth client that the token was issued to, if the token names it. */
  client?: string;
  /** Set if the issuer omitted the user's groups from the token, although grants or policies depend on them. */
  groupsOmitted?: true;
  /** Aborted when the key that verified the token is no longer trusted, or its issuer's rules have changed. */
  withdrawn?: AbortSignal;
  /** Expiry in milliseconds since 1970. */
  expiresAt: number;
  /** The address that presented the credential in this request. */
  clientAddress?: string;
  /** Hash of the ticket, if the caller used one. */
  ticket?: string;
  /** Set for another gateway. Only this pod's node serves it. */
  isNode?: true;
  /** The organization of another gateway, if it is a tenant. */
  tenant?: string;
}

/** Returns an unambiguous key for a user, whatever characters issuer and subject contain. */
export function identityKey(identity: Pick<Identity, 'issuer' | 'subject'>): string {
  return JSON.stringify([identity.issuer, identity.subject]);
}

export const isSameUser = (one: AuditActor, other: AuditActor): boolean => identityKey(one) === identityKey(other);
