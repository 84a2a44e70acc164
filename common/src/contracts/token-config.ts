import { z } from 'zod';
import { file, readConfigFile } from './config-file.ts';
import type { HsmKeyAttributes } from './hsm-keys.ts';

/** PKCS#11 limits token labels to 32 bytes. It does not limit key labels. */
const label = z.string().min(1).max(32);
const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/);
const key = z.strictObject({
  name: z.string().min(1),
  label: z.string().min(1).max(64),
  /** Address of a previously generated key. That key is looked up and never generated again. */
  address: address.optional(),
});
/** Only an account key can be imported. */
const accountKey = key.extend({ imported: z.strictObject({ address }).optional() });
const keys = z.array(key).min(1);
/** Blank on some modules, such as opencryptoki. */
const serial = z.string().max(16);
const token = z.strictObject({
  label,
  /** Serial number of the token. If absent, the label must be unique. */
  serial: serial.optional(),
  keys,
});

const knownAccount = z.strictObject({
  name: z.string(),
  label: z.string(),
  id: z.string(),
  address,
  publicKey: z.templateLiteral(['0x04', z.string()]),
  /** Attributes as the previous token reported them. */
  attributes: z.custom<HsmKeyAttributes>((value) => typeof value === 'object' && value !== null),
  restored: z.boolean().optional(),
  /** False for a key that is retired or no longer in `spec.keys`. */
  required: z.boolean(),
});

/** Keys that the replacement tokens must hold. The tokens' serials are `account.serial` and `service.serial`. */
const replacement = z.strictObject({
  declared: z.array(z.strictObject({ from: serial, to: serial })).min(1),
  earlierSerials: z.array(serial),
  accounts: z.array(knownAccount),
  serviceAddress: address,
  /** Public key in PEM. Absent if the previous token had none. */
  sealingKey: z.string().optional(),
});

/** Configuration of `token-init`. Two tokens, or two users of one, keep the service PIN from unlocking accounts. */
export const tokenConfigSchema = z.strictObject({
  modulePath: file,
  /**
   * With SoftHSM, the Job also creates the tokens and packs them into an archive. If absent, the HSM administrator has
   * created the tokens and the Job only generates keys.
   */
  softhsm: z
    .strictObject({
      /** Memory volume that holds the tokens until they are packed. */
      directory: file,
      securityOfficerPinFile: file,
    })
    .optional(),
  pins: z.strictObject({ serviceFile: file, accountFile: file }),
  /** `keys` are in the order of the HsmSigner's `spec.keys`; error messages name entries by index. */
  account: token.extend({ keys: z.array(accountKey).min(1) }),
  /** `sealing` also requests the key pair that seals Tessera keys. */
  service: token.extend({ sealing: z.boolean().default(false) }),
  /** Whether new keys may be exported under a wrapping key. */
  exportable: z.boolean().optional(),
  /** Present while a declared replacement has not been accepted. */
  replacement: replacement.optional(),
  /** Existing Secret that receives `token.json` and, with SoftHSM, `token.tar.gz`. */
  secret: z.strictObject({ namespace: z.string().min(1), name: z.string().min(1) }),
  apiServer: z.strictObject({
    /** Defaults to the in-cluster address from the container's environment. */
    url: z.url().optional(),
    tokenFile: file,
    caFile: file,
  }),
});

export type TokenConfig = z.infer<typeof tokenConfigSchema>;

export function readTokenConfig(path: string): TokenConfig {
  return readConfigFile(path, tokenConfigSchema, 'token');
}
