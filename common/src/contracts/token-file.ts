import type { HsmKey, SealingKey } from './hsm-keys.ts';

/** A key as token.json lists it: what the token says, and the name it has in the HsmSigner. */
export interface TokenKey extends HsmKey {
  readonly name: string;
}

export interface TokenRecord {
  readonly label: string;
  readonly serial: string;
  readonly keys: readonly TokenKey[];
}

/** `refused`: the device makes no such key; keys of transaction managers cannot be sealed with it. */
export type SealingRecord =
  | ({ readonly kind: 'made' } & SealingKey)
  | { readonly kind: 'refused'; readonly message: string };

export interface ServiceTokenRecord extends TokenRecord {
  /** Absent in files that were written before there were sealed keys. */
  readonly sealing?: SealingRecord;
}

/** `token.json`: nothing in it is secret. The account token stands at the top, the service token in a field of its own. */
export interface TokenFile extends TokenRecord {
  readonly version: 1;
  readonly service: ServiceTokenRecord;
}

export interface WantedKey {
  readonly name: string;
  readonly label: string;
  /** A key that was made before: it is looked for, and never made anew. */
  readonly address?: string | undefined;
  /** The key's entry in the HsmSigner, such as `spec.keys[1]`. Only account keys have one, and only they can be imported. */
  readonly field?: string;
  /** The opt-in for an imported key: it is looked up by this address and never generated. */
  readonly imported?: { readonly address: string } | undefined;
}
