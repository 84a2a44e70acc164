/**
 * Configuration of Tessera's `keys` init container (`tessera-keys --config FILE`). It contains no secrets. The
 * operator's builders import the type, and their tests validate the output against the schema.
 */
import { z } from 'zod';
import { file, nodeIdentity, port, readConfigFile } from './config-file.ts';

/** Starts the container's termination message if it refuses an empty database. */
export const DATABASE_EMPTY = 'DatabaseEmpty';

/** Used as a file name. */
const name = z.string().regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'must be a DNS label');
const publicKey = z.string().regex(/^[A-Za-z0-9+/]{43}=$/, 'must be 32 bytes in base64');

/**
 * Ops URLs of the signer's gateways, `https://<signer>-ops.<namespace>.svc:9443`. This headless Service includes
 * unready gateways, because a node is not ready until its Tessera is. Each address is tried in turn. A gateway must
 * present a certificate from the organization's CA with role node or signer; its host name is not checked.
 */
const gateways = z
  .array(z.url({ protocol: /^https$/ }))
  .min(1)
  .max(64);

const key = z.discriminatedUnion('source', [
  /** A sealed key file (`sealedKeySchema`), which the signer's gateways decrypt. */
  z.strictObject({ name, publicKey, source: z.literal('hsmSealed'), sealedFile: file, doors: gateways }),
  /** Development: an unlocked Tessera key file or 32 bytes in base64, from a plain Secret. */
  z.strictObject({ name, publicKey, source: z.literal('secretRef'), privateKeyFile: file }),
]);

export const tesseraKeysConfigSchema = z.strictObject({
  node: nodeIdentity,
  /**
   * The TesseraNode's client certificate (role `tessera`), and the organization's CA for verifying gateways. Required
   * if any key is sealed.
   */
  tls: z.strictObject({ certFile: file, keyFile: file, organizationCaFile: file }).optional(),
  /** Memory volume that receives `<name>.key` and `<name>.pub` for each key, readable by owner and group. */
  directory: file.default('/run/tessera-keys'),
  /** In the order of `spec.keys`. Empty if all keys are in a vault, which Tessera reads itself. */
  keys: z.array(key).max(64).default([]),
  /**
   * Present if the database needs a password. `templateFile` is copied to `configFile` with `jdbc.password` as
   * `ENC(…)`. The master secret is generated at each start and written to `masterSecretFile`, which Tessera finds
   * through TESSERA_CONFIG_SECRET. Both output files must be on the memory volume.
   */
  credentials: z
    .strictObject({
      templateFile: file,
      passwordFile: file,
      configFile: file.default('/run/tessera-keys/config.json'),
      masterSecretFile: file.default('/run/tessera-keys/master-secret'),
    })
    .optional(),
  /** Tessera's database, and the database.json that says whether it may be empty. */
  database: z
    .strictObject({
      expectedFile: file,
      place: z.union([
        z.strictObject({ directory: file }),
        z.strictObject({
          host: z.string().min(1),
          port,
          database: z.string().min(1),
          user: z.string().min(1),
          caFile: file,
          passwordFile: file.optional(),
          certFile: file.optional(),
          keyFile: file.optional(),
        }),
      ]),
    })
    .optional(),
  /** Time to keep retrying gateways that are unreachable or cannot decrypt yet. The container then exits with 1. */
  patienceSeconds: z.int().min(1).max(3_600).default(300),
});

export type TesseraKeysConfig = z.infer<typeof tesseraKeysConfigSchema>;
export type TesseraKeysConfigInput = z.input<typeof tesseraKeysConfigSchema>;

export function readTesseraKeysConfig(path: string): TesseraKeysConfig {
  return readConfigFile(path, tesseraKeysConfigSchema, 'tessera-keys');
}
