/** Rows of sealed data, and the credential requests to the HSM process. Sealed fields are base64. */

export type UserRole = 'user' | 'administrator';

/** A user of an organization. Data sealed for the user is bound to all these fields. */
export interface UserRef {
  readonly organization: string;
  /** uuid */
  readonly id: string;
  readonly issuer: string;
  readonly subject: string;
  readonly role: UserRole;
}

/** The account token's PIN, label and serial, encrypted with the organization key. */
export interface CredentialRow {
  /** Set if the PIN was generated, so that no person knows it. */
  readonly random?: true | undefined;
  readonly version: number;
  readonly keyVersion: number;
  readonly sealed: string;
  /** SoftHSM only: the token archive from after the PIN change. */
  readonly archive?: string | undefined;
}

/** The organization key, encrypted with a key derived from a user's password. */
export interface WrapRow {
  readonly keyVersion: number;
  readonly version: number;
  readonly iterations: number;
  /** base64 */
  readonly salt: string;
  readonly sealed: string;
}

/** The organization key, encrypted with a key derived from an invitation code. */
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

/** Proof that unlocks a credential: a session and its secret, or a password and the key that it unwraps. */
export type OpenProof =
  | { readonly kind: 'session'; readonly session: SessionRow; readonly secret: string }
  | {
      readonly kind: 'password';
      readonly user: UserRef;
      /** Absent for an unknown or disabled user. The attempt then takes the same time and fails. */
      readonly wrap?: WrapRow | undefined;
      readonly password: string;
    };

/** Keeps the token logged in until `until` (milliseconds since 1970), or until released. */
export interface Hold {
  readonly id: string;
  readonly until: number;
}

/** The active credential, followed by the pending one if a PIN change is unfinished. */
type Credentials = readonly CredentialRow[];

/**
 * Whether a user just supplied the PIN, with attempts counted by `Organization.withPin`. The PIN is then tried even if
 * refused before, because the token's PIN may have been changed back.
 */
type Brought = boolean | undefined;

export interface CredentialRequests {
  /** Decrypts the credential and logs in with it, unless the token is already logged in. */
  open: { proof: OpenProof; credentials: Credentials; hold: Hold };
  /** Like `open` with a password, and also seals a new session. */
  'create-session': {
    proof: OpenProof;
    credentials: Credentials;
    session: { id: string; expiresAt: number };
  };
  /** Verifies a PIN by logging in, and seals it under a new organization key wrapped for the first administrator. */
  bootstrap: {
    user: UserRef;
    pin: string;
    password: string;
    keyVersion: number;
    version: number;
    brought?: Brought;
  };
  /** Verifies an administrator's proof without a login, so that it works while the token refuses the stored PIN. */
  'verify-administrator': { proof: OpenProof };
  'verify-user': { proof: OpenProof };
  /** Verifies a PIN without ending a login that was made with another one. */
  'verify-pin': { pin: string };
  invite: { proof: OpenProof; invitee: UserRef; expiresAt: number };
  redeem: { user: UserRef; invitation: InvitationRow; code: string; password: string };
  'change-password': { proof: OpenProof; newPassword: string };
  /** Seals a new PIN for `apply-pin`. */
  'prepare-pin': { proof: OpenProof; credentials: Credentials; version: number; pin?: string | undefined };
  /** Changes the token's PIN. With `changedAtToken`, only logs in with the new PIN. */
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
  'verify-administrator': { keyVersion: number };
  'verify-user': Record<string, never>;
  'verify-pin': Record<string, never>;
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

/** A closed set, so that the gateway can map each code to a response. */
export type CredentialErrorCode =
  /** Also for an unknown or disabled user. The cases are deliberately indistinguishable. */
  | 'WRONG_PASSWORD'
  | 'SESSION_INVALID'
  | 'INVITATION_INVALID'
  | 'KDF_BUSY'
  /** Sealed data fails to decrypt, because it was modified or moved. */
  | 'TAMPERED'
  | 'NOT_ADMINISTRATOR'
  /** The PIN differs from that of the token's current login. */
  | 'PIN_MISMATCH'
  | 'TOKEN_MISMATCH'
  | 'PIN_REFUSED'
  | 'PIN_LOCKED'
  | 'PIN_CHANGE_UNSUPPORTED'
  | 'PIN_CHANGE_REFUSED';

/** A failure to open a credential. Never contains a secret. */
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

  /** For WRONG_PASSWORD, a value that is stable per user and password. It is a method so that it is not logged. */
  fingerprint(): string | undefined {
    return this.#fingerprint;
  }
}
