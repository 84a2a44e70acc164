interface Custody {
  readonly sensitive: boolean;
  readonly extractable: boolean;
  readonly alwaysSensitive: boolean;
  readonly neverExtractable: boolean;
  readonly local: boolean;
}

/**
 * Whether the token currently prevents reading or exporting the key.
 * @param exportable whether the signer opted in to export under a wrapping key
 */
export function isProtected({ sensitive, extractable }: Custody, exportable = false): boolean {
  return sensitive && (exportable || !extractable);
}

/** Whether the key was generated in the token and has always been protected, so that no copy exists outside. */
export function neverLeftToken({ local, alwaysSensitive, neverExtractable }: Custody): boolean {
  return local && alwaysSensitive && neverExtractable;
}

/** Whether the attributes show that the key was generated in this token, with or without the opt-in to export. */
export function generatedInToken({ local, alwaysSensitive, neverExtractable, extractable }: Custody): boolean {
  return local && alwaysSensitive && (neverExtractable || extractable);
}

export interface HsmKeyAttributes extends Custody {
  readonly sign: boolean;
  readonly derive: boolean;
  readonly modifiable: boolean;
  /** Whether the key can only sign, not decrypt, unwrap, sign with recovery or derive. Absent if unknown. */
  readonly signOnly?: boolean;
}

export interface HsmKey {
  /** CKA_ID, hex without 0x. */
  readonly id: string;
  readonly label: string;
  /** EIP-55 address. */
  readonly address: string;
  /** Uncompressed point, `0x04` and 128 hex digits. */
  readonly publicKey: `0x04${string}`;
  readonly attributes: HsmKeyAttributes;
}

/** Attributes of the private sealing key from the module. An unreported one takes its less secure value. */
export interface SealingKeyAttributes extends Custody {
  readonly decrypt: boolean;
  readonly sign: boolean;
  readonly unwrap: boolean;
  readonly modifiable: boolean;
}

export interface SealingKey {
  /** CKA_ID, hex without 0x. */
  readonly id: string;
  readonly label: string;
  /** PEM (SPKI). */
  readonly publicKey: string;
  readonly attributes: SealingKeyAttributes;
}
