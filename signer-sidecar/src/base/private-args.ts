import { z } from 'zod';
import { invalidParams } from './errors.ts';

const MAX_RECIPIENTS = 256;
/** Size limit of a private payload. The payload goes to Tessera, so the node's transaction size limit does not apply. */
export const MAX_PRIVATE_DATA_BYTES = 1024 * 1024;

const tesseraKey = z
  .string()
  .regex(/^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/, 'must be a Tessera public key (32 bytes in base64)');

const keys = z.array(tesseraKey).max(MAX_RECIPIENTS);

/** 0 standard, 1 party protection, 2 mandatory recipients, 3 private state validation. */
const privacyFlag = z.union([
  z.literal([0, 1, 2, 3], 'must be 0, 1, 2 or 3'),
  z.enum(['0x0', '0x1', '0x2', '0x3'], 'must be 0, 1, 2 or 3').transform((text) => Number(text) as 0 | 1 | 2 | 3),
]);

/** null counts as absent, as it does in geth. */
export const privateFields = {
  privateFor: keys.nullish(),
  privateFrom: tesseraKey.nullish(),
  privacyFlag: privacyFlag.nullish(),
  mandatoryFor: keys.nullish(),
};

/** The private fields in JSON-RPC, including extra ones that client libraries send. */
export const clientPrivateFields = {
  ...privateFields,
  /** geth reads an empty key as the default one. */
  privateFrom: z.preprocess((key) => (key === '' ? null : key), privateFields.privateFrom).optional(),
  /** Sent by web3js-quorum. GoQuorum ignores it and uses `privateFor`. */
  isPrivate: z.boolean().nullish(),
  /** Sent by web3j-quorum. GoQuorum ignores it and restricts every payload. */
  restriction: z.literal('restricted', 'must be "restricted": GoQuorum sends a payload to its parties only').nullish(),
  privacyGroupId: z
    .null('GoQuorum has no privacy groups and would ignore this field; list the members in privateFor')
    .optional(),
};

const defaults = new Map<string, unknown[]>([
  ['privatefor', []],
  ['privatefrom', ['']],
  ['privacyflag', [0, '0x0']],
  ['mandatoryfor', []],
  ['isprivate', [false]],
  ['privacygroupid', []],
]);

/** Whether this is a private field with the value that a public transaction has. `privateFor: []` is private. */
export function isDefaultPrivateField(name: string, value: unknown): boolean {
  const field = name.toLowerCase();
  if (field === 'mandatoryfor' && Array.isArray(value)) return value.length === 0;
  const harmless = defaults.get(field);
  return harmless !== undefined && (value === null || harmless.includes(value));
}

export function isValidPrivateField(name: string, value: unknown): boolean {
  return Object.hasOwn(clientPrivateFields, name) && clientPrivateFields[name as keyof Fields].safeParse(value).success;
}

/** The arguments sent along with a private transaction's bytes. */
export interface PrivateArgs {
  /** The recipients' Tessera keys. Empty means that the sender is the only party. */
  privateFor: string[];
  /** The sender's Tessera key. If absent, the Tessera's default key is used. */
  privateFrom?: string;
  privacyFlag?: 1 | 2 | 3;
  mandatoryFor?: string[];
}

type Fields = typeof clientPrivateFields;
type ParsedFields = { [Name in keyof Fields]?: z.output<Fields[Name]> | undefined };

/**
 * @returns undefined if the fields describe a public transaction
 * @throws RpcError -32602 if the fields contradict each other
 */
export function privateArgs({
  privateFor,
  privateFrom,
  privacyFlag: flag,
  mandatoryFor,
  isPrivate,
}: ParsedFields): PrivateArgs | undefined {
  if (typeof isPrivate === 'boolean' && isPrivate !== Boolean(privateFor)) {
    throw invalidParams(`isPrivate is ${isPrivate}, but privateFor is ${privateFor ? 'given' : 'missing'}`, {
      field: 'privateFor',
      action:
        'For a private transaction, list the recipients in privateFor. For a public transaction, omit both fields.',
    });
  }
  if (!privateFor && !privateFrom && !flag && !mandatoryFor?.length) return undefined;
  if (!privateFor) {
    throw invalidParams('privateFor: must be given with privateFrom, privacyFlag or mandatoryFor', {
      field: 'privateFor',
      action: 'List the recipients in privateFor. An empty list means that the sender is the only party.',
    });
  }
  checkMandatory(privateFor, flag ?? 0, mandatoryFor ?? []);
  return {
    privateFor,
    ...(privateFrom ? { privateFrom } : {}),
    ...(flag ? { privacyFlag: flag } : {}),
    ...(mandatoryFor && mandatoryFor.length > 0 ? { mandatoryFor } : {}),
  };
}

function checkMandatory(privateFor: string[], flag: number, mandatoryFor: string[]): void {
  const wrong = (message: string, action: string) => invalidParams(message, { field: 'mandatoryFor', action });
  if (flag === 2 && mandatoryFor.length === 0) {
    throw wrong(
      'mandatoryFor: privacyFlag 2 requires at least one recipient',
      'List the mandatory recipients in mandatoryFor, or use another privacyFlag.',
    );
  }
  if (flag !== 2 && mandatoryFor.length > 0) {
    throw wrong('mandatoryFor: is allowed only with privacyFlag 2', 'Set privacyFlag to 2, or omit mandatoryFor.');
  }
  if (mandatoryFor.some((key) => !privateFor.includes(key))) {
    throw wrong('mandatoryFor: every key must also be in privateFor', 'Add the missing keys to privateFor.');
  }
}

const sendSchema = z.strictObject(clientPrivateFields);

/** Reads the second parameter of eth_sendRawPrivateTransaction. Throws RpcError -32602 naming the field. */
export function readPrivateArgs(value: unknown): PrivateArgs {
  const parsed = sendSchema.safeParse(value ?? {});
  if (!parsed.success) {
    const issue = parsed.error.issues[0]!;
    const field = issue.path.join('.') || 'params[1]';
    throw invalidParams(`${field}: ${issue.message}`, { field, action: 'Correct this field.' });
  }
  const args = privateArgs(parsed.data);
  if (args !== undefined) return args;
  throw invalidParams('privateFor: must be given', {
    field: 'privateFor',
    action: 'List the recipients in privateFor.',
  });
}

export interface PrivateSend {
  args: PrivateArgs;
  /** Name of a TesseraNode. */
  manager: string;
}

export function readPrivateSend(column: unknown): PrivateSend | undefined {
  return typeof column === 'string' ? (JSON.parse(column) as PrivateSend) : undefined;
}
