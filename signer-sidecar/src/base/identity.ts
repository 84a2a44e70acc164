import type { Scopes } from './scopes.ts';

/** Who is asking. `issuer` and `subject` together name a user; limits, idempotency keys and audit go by both. */
export interface Identity {
  /** `ticket`: of somebody with a token, for reading alone. */
  kind: 'token' | 'certificate' | 'ticket';
  issuer: string;
  subject: string;
  scopes: Scopes;
  /** From the token's claim `roles`: what policies may go by. */
  roles?: readonly string[];
  /** When it ends, milliseconds since 1970. */
  expiresAt: number;
  /** Hash of the ticket, where it came by one. */
  ticket?: string;
  /** Another door of the organization: it has counted its users' requests, and is answered by this pod's node alone. */
  isNode?: true;
}

/** One string for one user, unambiguous whatever the two parts contain. */
export function identityKey(identity: Pick<Identity, 'issuer' | 'subject'>): string {
  return JSON.stringify([identity.issuer, identity.subject]);
}
