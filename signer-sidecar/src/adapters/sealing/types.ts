/** What is sealed, as rows carry it, and what is asked of the HSM process about it. Sealed fields are base64. */

export type UserRole = 'user' | 'administrator';

/** One user of one organization. Everything sealed for him is bound to all of this. */
export interface UserRef {
  readonly organization: string;
  /** uuid */
  readonly id: string;
  readonly issuer: string;
  readonly subject: string;
  readonly role: UserRole;
}

/** The account token's PIN, label and serial, under the organization key. */
export interface CredentialRow {
  readonly version: number;
  readonly keyVersion: number;
  readonly sealed: string;
  /** SoftHSM only: the token as it is since its PIN was changed. */
  readonly archive?: string | undefined;
}

/** The organization key under a user's password. */
export interface WrapRow {
  readonly keyVersion: number;
  readonly version: number;
  readonly iterations: number;
  /** base64 */
  readonly salt: string;
  readonly sealed: string;
}

/** The organization key under an invitation's code. */
export interface InvitationRow {
  readonly keyVersion: number;
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
  readonly sealed: string;
}

export interface SessionRow {
  /** uuid */
  readonly id: string;
  readonly user: UserRef;
  readonly keyVersion: number;
  readonly credentialVersion: number;
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
  readonly sealed: string;
  readonly resealing: string;
}

/** What opens a credential: a session with its secret, or a password with the key that it unwraps. */
export type OpenProof =
  | { readonly kind: 'session'; readonly session: SessionRow; readonly secret: string }
  | {
      readonly kind: 'password';
      readonly user: UserRef;
      /** Absent for a user who is not there or may not: costs the same, and fails. */
      readonly wrap?: WrapRow | undefined;
      readonly password: string;
    };

/** Keeps the token logged in until then (milliseconds since 1970), or until it is released. */
export interface Hold {
  readonly id: string;
  readonly until: number;
}

/** The credential in force, then one whose change of PIN was begun and not seen to end. */
type Credentials = readonly CredentialRow[];

/**
 * Somebody has just brought the PIN, and who asks counts the attempts (`Organization.withPin`): it is tried also when the token refused it
 * before, as it may have been set back.
 */
type Brought = boolean | undefined;

export interface CredentialRequests {
  /** Opens the credential and logs in with it, unless it is logged in already. */
  open: { proof: OpenProof; credentials: Credentials; hold: Hold };
  /** Like open, by password, and seals a session. */
  'create-session': {
    proof: OpenProof;
    credentials: Credentials;
    session: { id: string; expiresAt: number };
  };
  /** Seals a PIN, after a login with it, under a new organization key, wrapped for the first administrator. */
  bootstrap: {
    user: UserRef;
    pin: string;
    password: string;
    keyVersion: number;
    version: number;
    brought?: Brought;
  };
  invite: { proof: OpenProof; invitee: UserRef; expiresAt: number };
  redeem: { user: UserRef; invitation: InvitationRow; code: string; password: string };
  'change-password': { proof: OpenProof; newPassword: string };
  /** Seals a new PIN. @see 'apply-pin' */
  'prepare-pin': { proof: OpenProof; credentials: Credentials; version: number; pin?: string | undefined };
  /** Changes the PIN at the token, or, if somebody has done that already, logs in with the new one. */
  'apply-pin': {
    proof: OpenProof;
    credentials: Credentials;
    sessions: readonly SessionRow[];
    changedAtToken: boolean;
    brought?: Brought;
  };
}

export interface CredentialResults {
  open: { version: number; upgraded?: WrapRow | undefined };
  'create-session': {
    version: number;
    secret: string;
    session: SessionRow;
    upgraded?: WrapRow | undefined;
  };
  bootstrap: { credential: CredentialRow; wrap: WrapRow };
  invite: { code: string; invitation: InvitationRow };
  redeem: { wrap: WrapRow };
  'change-password': { wrap: WrapRow };
  'prepare-pin': { credential: CredentialRow };
  'apply-pin': { version: number; archive?: string | undefined; sessions: readonly SessionRow[] };
}

export type CredentialOp = keyof CredentialRequests;
export type CredentialRequest<Op extends CredentialOp = CredentialOp> = {
  [O in Op]: { readonly op: O } & CredentialRequests[O];
}[Op];

/** Closed, so that each can be given its answer at the door. */
export type CredentialErrorCode =
  /** Wrong password, or the user is not enrolled, or disabled: never told apart. */
  | 'WRONG_PASSWORD'
  | 'SESSION_INVALID'
  | 'INVITATION_INVALID'
  | 'KDF_BUSY'
  /** What is sealed does not open: changed, or moved from another place. */
  | 'TAMPERED'
  | 'NOT_ADMINISTRATOR'
  /** The PIN is another one than the token is logged in with. */
  | 'PIN_MISMATCH'
  | 'TOKEN_MISMATCH'
  | 'PIN_REFUSED'
  | 'PIN_LOCKED'
  | 'PIN_CHANGE_UNSUPPORTED'
  | 'PIN_CHANGE_REFUSED';

/** Why a credential was not opened. Never holds a secret. */
export class CredentialError extends Error {
  override name = 'CredentialError';
  readonly code: CredentialErrorCode;
  readonly #fingerprint: string | undefined;

  constructor(
    code: CredentialErrorCode,
    message: string,
    options?: { cause?: unknown; fingerprint?: string | undefined },
  ) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.#fingerprint = options?.fingerprint;
  }

  /** Of WRONG_PASSWORD: the same for the same user and password. A method, so that logging the error does not print it. */
  fingerprint(): string | undefined {
    return this.#fingerprint;
  }
}
