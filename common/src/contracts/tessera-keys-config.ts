/**
 * What the init container `keys` of a transaction manager is told (`tessera-keys --config FILE`). The operator's builders
 * import the type, and validate what they build against the schema in their tests. Nothing in it is secret.
 */
import { readFileSync } from 'node:fs';
import { z } from 'zod';

const file = z.string().startsWith('/');
/** Becomes a file name. */
const name = z.string().regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'must be a DNS label');
const publicKey = z.string().regex(/^[A-Za-z0-9+/]{43}=$/, 'must be 32 bytes in base64');

/**
 * The ops ports of the signer's doors, `https://<signer>-ops.<namespace>.svc:9443`, a headless Service that leads to doors
 * that are not ready, too: a node is not ready before its transaction manager is. Each address is asked in turn. A door shows
 * a certificate of the organization's own authority with role node or signer; its host name does not matter.
 */
const doors = z
  .array(z.url({ protocol: /^https$/ }))
  .min(1)
  .max(64);

const key = z.discriminatedUnion('source', [
  /** A sealed key (a file as `sealedKeySchema` has it), opened by the signer's doors. */
  z.strictObject({ name, publicKey, source: z.literal('hsmSealed'), sealedFile: file, doors }),
  /** Development: an unlocked Tessera key file or 32 bytes in base64, from a plain Secret. */
  z.strictObject({ name, publicKey, source: z.literal('secretRef'), privateKeyFile: file }),
]);

export const tesseraKeysConfigSchema = z.strictObject({
  node: z.strictObject({
    name: z.string().min(1),
    namespace: z.string().min(1),
    organization: z.string().min(1),
    consortium: z.string().min(1),
  }),
  /**
   * Certificate of the TesseraNode (role `tessera`, with client usage), and the organization's own authority, which the
   * doors' certificates are checked with. Needed as soon as one key is sealed.
   */
  tls: z.strictObject({ certFile: file, keyFile: file, organizationCaFile: file }).optional(),
  /** A memory volume. For each key `<name>.key` and `<name>.pub` are written there, readable by owner and group. */
  directory: file.default('/run/tessera-keys'),
  /** In the order of `spec.keys`; empty: all keys are in a vault, which Tessera asks itself. */
  keys: z.array(key).max(64).default([]),
  /**
   * A database that wants a password: Tessera's configuration is taken from `templateFile` and written to `configFile` with
   * `jdbc.password` as `ENC(…)`, under a master secret made at each start, in `masterSecretFile`, whose path Tessera's
   * environment variable TESSERA_CONFIG_SECRET names. Both files belong into the memory volume. Absent: the configuration holds
   * no credential.
   */
  credentials: z
    .strictObject({
      templateFile: file,
      passwordFile: file,
      configFile: file.default('/run/tessera-keys/config.json'),
      masterSecretFile: file.default('/run/tessera-keys/master-secret'),
    })
    .optional(),
  /** How long doors that are away or cannot open keys now are asked again, seconds; then the container ends with 1. */
  patienceSeconds: z.int().min(1).max(3_600).default(300),
});

export type TesseraKeysConfig = z.infer<typeof tesseraKeysConfigSchema>;
/** What config.json may look like: everything with a default is optional. */
export type TesseraKeysConfigInput = z.input<typeof tesseraKeysConfigSchema>;

/** @throws Error naming each field that is missing or malformed */
export function readTesseraKeysConfig(path: string): TesseraKeysConfig {
  const parsed = tesseraKeysConfigSchema.safeParse(JSON.parse(readFileSync(path, 'utf8')));
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new Error(`${path} is not a valid tessera-keys configuration: ${problems.join('; ')}`);
}
