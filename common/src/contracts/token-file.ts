import type { HsmKey, SealingKey } from './hsm-keys.ts';

/** A key in token.json: its attributes from the token, and its name in the HsmSigner. */
export interface TokenKey extends HsmKey {
  readonly name: string;
  /** Whether the key was accepted as restored from a backup. Its attributes then resemble those of an imported key. */
  readonly restored?: boolean | undefined;
  /** Whether the replacement token lacks this key, which was no longer in use at the time. */
  readonly absent?: boolean | undefined;
}

export interface SerialChange {
  readonly from: string;
  readonly to: string;
}

/**
 * How the token Job matched the account keys. Without the account PIN it can at most read public keys.
 * In every case, gateways sign with each key at the first login.
 */
export type AccountProof = 'Signature' | 'PublicKey' | 'FirstLogin';

export interface ReplacementRecord {
  /** `spec.token.replacements` as it was accepted. */
  readonly declared: SerialChange[];
  /** Every serial that the account token has had before. Users' sealed credentials name one of them. */
  readonly earlierSerials: string[];
  readonly accountProof: AccountProof;
}

export interface TokenRecord {
  readonly label: string;
  readonly serial: string;
  readonly keys: readonly TokenKey[];
}

/** `refused` means that the HSM cannot generate a sealing key, so Tessera keys cannot be sealed with it. */
export type SealingRecord =
  | ({ readonly kind: 'made' } & SealingKey)
  | { readonly kind: 'refused'; readonly message: string };

export interface ServiceTokenRecord extends TokenRecord {
  /** Absent in files written before sealed keys were introduced. */
  readonly sealing?: SealingRecord;
}

/** Content of `token.json`, which holds no secrets. The top-level fields describe the account token. */
export interface TokenFile extends TokenRecord {
  readonly version: 1;
  readonly service: ServiceTokenRecord;
  /** Absent until a token has been replaced. */
  readonly replacement?: ReplacementRecord;
}

export interface RequestedKey {
  readonly name: string;
  readonly label: string;
  /** Address of a previously generated key. That key is looked up and never generated again. */
  readonly address?: string | undefined;
  /** The key's entry in the HsmSigner, such as `spec.keys[1]`. Only account keys have one, and only they can be imported. */
  readonly field?: string;
  /** The opt-in for an imported key: it is looked up by this address and never generated. */
  readonly imported?: { readonly address: string } | undefined;
}

/** Returns the serial after all changes. Idempotent: applying the changes to the result leaves it unchanged. */
export function finalSerial(serial: string, changes: readonly SerialChange[]): string {
  return changes.reduce((current, { from, to }) => (current === from ? to : current), serial);
}
