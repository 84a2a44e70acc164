/**
 * The configuration of the door (`door.json`), written by the operator into an immutable Secret and read once at start.
 * The operator's builders import the type, and validate what they build against the schema in their tests.
 */
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { trustedIssuer } from './issuers-file.ts';

const port = z.int().min(0).max(65535);
const path = z.string().min(1);
const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'must be an address: 0x and 40 hex digits');

/** Without a host Node.js listens on IPv6 and IPv4, or on IPv4 alone where the kernel has no IPv6. */
const listener = (defaultPort: number) =>
  z.strictObject({ host: z.string().min(1).optional(), port: port.default(defaultPort) }).prefault({});

/** Options of the HSM client; mirrors HsmOptions in hsm/types.ts. The PIN of the account token comes with users' sessions. */
const hsmOptions = z.strictObject({
  modulePath: path,
  tokenLabel: z.string().min(1).max(32),
  tokenSerial: z.string().max(16),
  /** Serials of the tokens that this one replaces. */
  earlierSerials: z.array(z.string()).readonly().optional(),
  sessions: z.int().min(1).max(1024).default(4),
  /** Deadline of one signature, milliseconds. */
  signTimeoutMs: z.int().min(10).max(60_000).default(5_000),
  /** Development only: where the packed SoftHSM token is, and the memory folder it is unpacked to. */
  softhsm: z.strictObject({ archiveFile: path, directory: path }).optional(),
  /** Variables that the module reads; nothing secret. */
  environment: z.record(z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/), z.string()).optional(),
});

/** Where a signer keeps what it knows. */
export const databaseSchema = z.discriminatedUnion('kind', [
  z
    .strictObject({
      kind: z.literal('postgres'),
      host: z.string().min(1),
      port: port.default(5432),
      database: z.string().min(1),
      user: z.string().min(1),
      /** TLS is always verify-full; the files are read again at each connection. */
      caFile: path,
      certFile: path.optional(),
      keyFile: path.optional(),
      passwordFile: path.optional(),
      /** Key for the fingerprints of refused PINs and passwords. Defaults to `keyFile`, then `passwordFile`. */
      fingerprintKeyFile: path.optional(),
    })
    .refine(
      ({ certFile, keyFile, passwordFile }) => (certFile || keyFile ? certFile && keyFile : passwordFile),
      'needs certFile and keyFile, or a passwordFile',
    ),
  z.strictObject({ kind: z.literal('embedded'), directory: path }),
]);

const signer = z.strictObject({
  name: z.string().min(1),
  accounts: z
    .array(
      z.strictObject({
        name: z.string().min(1),
        address,
        keyId: z.string().min(1),
        /** It signs no more. */
        retired: z.boolean().optional(),
        /** Copies of its key may exist outside the HSM. */
        imported: z.boolean().optional(),
        /** The imported key may be exportable under a wrapping key. */
        exportable: z.boolean().optional(),
      }),
    )
    .min(1),
  hsm: hsmOptions,
  /** `spec.token.replacements` as the token Job accepted it. Gateways prove and audit it at the first login. */
  replacements: z.array(z.strictObject({ from: z.string(), to: z.string() })).optional(),
  /**
   * The service token, in a process of its own: its key signs the audit log's checkpoints. Absent: the first account's
   * key does.
   */
  service: z
    .strictObject({
      /** pinFile holds the token's PIN; read by the HSM child process only. */
      hsm: hsmOptions.extend({ pinFile: path }),
      keyId: z.string().min(1),
    })
    .optional(),
  database: databaseSchema,
  /** Checkpoints of the audit log are anchored on the chain. Absent: they are not. */
  anchor: z
    .strictObject({
      /** Name of the account that pays and signs; absent: the first. */
      account: z.string().min(1).optional(),
      everySeconds: z.int().min(1).default(3_600),
    })
    .optional(),
  /** Sessions that users open with their password. Seconds. */
  sessions: z
    .strictObject({
      defaultSeconds: z.int().min(10).default(900),
      maxSeconds: z.int().min(10).max(2_592_000).default(43_200),
    })
    .prefault({}),
  /** policies.json, followed as it changes; absent: there are no policies, and every user may use every account. */
  policiesFile: path.optional(),
});

/** The node's transaction manager. Its files are read again at each connection. */
const tessera = z.strictObject({
  name: z.string().min(1),
  /** Of its interface for nodes (Q2T). */
  url: z.url({ protocol: /^https$/ }),
  tls: z.strictObject({ caFile: path, certFile: path, keyFile: path }),
});

/** Another door of the organization, as the file `doorsFile` lists them. */
const otherDoor = z.strictObject({
  name: z.string().min(1),
  url: z.url({ protocol: /^https$/ }),
  /** Name of its node's transaction manager; absent: it takes no private transactions. */
  tessera: z.string().min(1).optional(),
});

/** Content of the file with the organization's other doors; it changes as nodes come and go, and is followed. */
export const otherDoorsSchema = z.strictObject({ doors: z.array(otherDoor).max(256) });
export type OtherDoor = z.output<typeof otherDoor>;

export const doorConfigSchema = z.strictObject({
  node: z.strictObject({
    name: z.string().min(1),
    namespace: z.string().min(1),
    organization: z.string().min(1),
    consortium: z.string().min(1),
    /** Signer: a door without a node of its own. */
    role: z.enum(['Validator', 'Member', 'Signer']),
  }),
  chain: z.strictObject({
    /** Not 1: GoQuorum takes EIP-155 signatures for chain id 1 (v 37, 38) for private transactions. */
    chainId: z.int().min(2),
    /** sha256 of genesis.json and the hash of its configuration: accounts are bound to both. */
    genesisSha256: z.string().min(1),
    configHash: z.string().min(1),
    /** `<genesisSha256>/<configHash>` of this chain before its transitions. A database bound to one of them is of this chain. */
    earlier: z.array(z.string().min(1)).readonly().optional(),
  }),
  listen: z.strictObject({ door: listener(8443), ops: listener(9443), probes: listener(8080) }).prefault({}),
  tls: z.strictObject({ certFile: path, keyFile: path, organizationCaFile: path, operatorCaFile: path }),
  /** geth on loopback; null: there is none, and the organization's other doors are asked. */
  upstream: z
    .strictObject({
      http: z.url().default('http://127.0.0.1:8545'),
      ws: z.url().default('ws://127.0.0.1:8546'),
      metrics: z.url().default('http://127.0.0.1:6060/debug/metrics/prometheus'),
    })
    .nullable()
    .prefault({}),
  /** Absent: the node has no transaction manager. */
  tessera: tessera.optional(),
  /** The organization's other doors, which stand in for the node when it is down or behind. */
  doorsFile: path.optional(),
  /** Ignored by a gateway that is given an issuers file. */
  issuers: z.array(trustedIssuer).default([]),
  cors: z.strictObject({ origins: z.array(z.string()).default([]) }).prefault({}),
  limits: z
    .strictObject({
      /** Sustained requests a second of one subject. */
      requestsPerSecond: z.number().positive().default(200),
      burst: z.int().min(1).default(400),
      /** Requests in flight at this door. */
      concurrency: z.int().min(1).default(256),
      maxBodyBytes: z.int().min(1024).default(5_242_880),
      maxBatch: z.int().min(1).default(100),
    })
    .prefault({}),
  /** debug_traceTransaction. Absent: refused. Only a Member's gateway reads it. */
  tracing: z
    .strictObject({ timeoutSeconds: z.number().positive().max(60), concurrency: z.int().min(1).max(16) })
    .optional(),
  /** What the door observes of chain and peers; with a database it takes part in observing for the organization. */
  ledger: z
    .strictObject({
      /** Who is who in the network; it changes, and is followed. */
      membersFile: path.optional(),
      /** How long blocks, transactions and events are kept; whole months are dropped. */
      retentionDays: z.int().min(1).max(36_500).default(400),
    })
    .prefault({}),
  logging: z
    .strictObject({ level: z.enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent']).default('info') })
    .prefault({}),
  /** The neighbours in the pod whose process facts are served on the ops port, told apart by uid. */
  evidence: z
    .strictObject({
      processes: z
        .array(z.strictObject({ container: z.string().min(1), uid: z.int().min(0), command: z.string().optional() }))
        .default([]),
    })
    .prefault({}),
  /** Absent: the door of a node that does not sign. */
  signer: signer
    .refine(({ service, accounts }) => service !== undefined || !accounts[0]?.imported, {
      path: ['service'],
      message: 'is required when the first account is imported: an imported key never signs the audit log',
    })
    .optional(),
});

/** The configuration with all defaults filled in. */
export type DoorConfig = z.infer<typeof doorConfigSchema>;
/** What door.json may look like: everything with a default is optional. */
export type DoorConfigInput = z.input<typeof doorConfigSchema>;
export type SignerConfig = NonNullable<DoorConfig['signer']>;
export type DatabaseConfig = SignerConfig['database'];
export type TesseraConfig = NonNullable<DoorConfig['tessera']>;

/** A configuration that cannot be used. The message says what is wrong, in which file and field, and what to do. */
export class ConfigError extends Error {
  override name = 'ConfigError';
}

/** Validates a parsed configuration; `where` names it in errors. */
export function parseDoorConfig(input: unknown, where: string): DoorConfig {
  const result = doorConfigSchema.safeParse(input);
  if (result.success) return result.data;
  const faults = result.error.issues.map((issue) => `${issue.path.join('.') || '(top level)'}: ${issue.message}`);
  throw new ConfigError(
    `${where} is not a valid gateway configuration: ${faults.join('; ')}. ` +
      'The operator writes this file; if it was edited by hand, delete the Secret and let the operator write it again.',
  );
}

/** Reads and validates door.json. Values of the file never appear in the error, only field names. */
export function readDoorConfig(file: string): DoorConfig {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw new ConfigError(
      `cannot read the gateway configuration ${file}: ${(error as NodeJS.ErrnoException).code ?? error}. ` +
        'Check that the Secret is mounted there and readable by this uid, or pass another file with --config.',
    );
  }
  let input: unknown;
  try {
    input = JSON.parse(text);
  } catch {
    throw new ConfigError(
      `${file} is not JSON. The operator writes this file; delete the Secret to have it rewritten.`,
    );
  }
  return parseDoorConfig(input, file);
}
