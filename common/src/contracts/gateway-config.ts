/**
 * The gateway's configuration (`door.json`). The operator writes it to an immutable Secret, and the gateway reads it
 * once at startup. The operator's builders import the type, and their tests validate the output against the schema.
 */
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { parseJson } from '../base/json.ts';
import { evidence, listener, nodeIdentity, port } from './config-file.ts';
import { trustedIssuer } from './issuers-file.ts';
import { pageSignIn } from './page.ts';
import { gatewayPermissioningSchema } from './permissioning.ts';
import { boundCa } from './tenants.ts';

/** Hard size limit of one request body, regardless of `maxBodyBytes`. */
export const MAX_BODY_COST = 12 * 2 ** 20;

const path = z.string().min(1);
const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'must be an address: 0x and 40 hex digits');

const cidr = z.union([z.cidrv4(), z.cidrv6()]);

/** A listener for clients outside the cluster. It serves the same API as `listen.door`, with another certificate. */
const external = z.strictObject({
  listen: listener(8444),
  /** Reloaded on change. The files may be missing. */
  tls: z.strictObject({ certFile: path, keyFile: path }),
  /** The peers that are trusted to name the client, and how they do it. */
  proxies: z
    .strictObject({
      /** If absent, every peer is a proxy: a NetworkPolicy admits no others to the port. */
      ranges: z.array(cidr).min(1).readonly().optional(),
      clientAddress: z.enum(['XForwardedFor', 'ProxyProtocol']),
    })
    .optional(),
  /** Allowed client addresses. If absent, the gateway does not check them. */
  sourceRanges: z.array(cidr).readonly().optional(),
});

/** Mirrors HsmOptions in hsm/types.ts. The account token's PIN is not here: it comes from user sessions. */
const hsmOptions = z.strictObject({
  modulePath: path,
  tokenLabel: z.string().min(1).max(32),
  tokenSerial: z.string().max(16),
  /** Serials of the tokens that this one replaces. */
  earlierSerials: z.array(z.string()).readonly().optional(),
  sessions: z.int().min(1).max(1024).default(4),
  signTimeoutMs: z.int().min(10).max(60_000).default(5_000),
  /** Development only: the packed SoftHSM token, and the memory directory that it is unpacked to. */
  softhsm: z.strictObject({ archiveFile: path, directory: path }).optional(),
  /** Environment variables for the module. Must not contain secrets. */
  environment: z.record(z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/), z.string()).optional(),
});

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
        /** Name of the account whose key this one replaces. */
        succeeds: z.string().min(1).optional(),
        retired: z.boolean().optional(),
        /** Whether the key was imported, so that copies may exist outside the HSM. */
        imported: z.boolean().optional(),
        /** Whether the imported key may be exportable under a wrapping key. */
        exportable: z.boolean().optional(),
        usedElsewhere: z.boolean().optional(),
      }),
    )
    .min(1),
  hsm: hsmOptions,
  /** The module's directories, whose log files the gateway limits. */
  writablePaths: z.array(path).readonly().optional(),
  /** `spec.token.replacements` as the token Job accepted it. Gateways verify and audit it at the first login. */
  replacements: z.array(z.strictObject({ from: z.string(), to: z.string() })).optional(),
  /**
   * The service token, which runs in a separate process and signs audit checkpoints. If absent, the first account's key
   * signs them.
   */
  service: z
    .strictObject({
      /** Only the HSM child process reads `pinFile`, which holds the token's PIN. */
      hsm: hsmOptions.extend({ pinFile: path }),
      keyId: z.string().min(1),
    })
    .optional(),
  database: databaseSchema,
  /** Enables anchoring of audit checkpoints on the chain. */
  anchor: z
    .strictObject({
      /** Name of the account that pays and signs. Defaults to the first account. */
      account: z.string().min(1).optional(),
      everySeconds: z.int().min(1).default(3_600),
    })
    .optional(),
  /** Lifetimes of the sessions that users open with their password. */
  sessions: z
    .strictObject({
      defaultSeconds: z.int().min(10).default(900),
      maxSeconds: z.int().min(10).max(2_592_000).default(43_200),
    })
    .prefault({}),
  /** policies.json, reloaded on change. accounts.json and database.json must be beside it. */
  policiesFile: path,
});

/** The node's Tessera. The TLS files are read again for each connection. */
const tessera = z.strictObject({
  name: z.string().min(1),
  /** URL of Tessera's Q2T interface. */
  url: z.url({ protocol: /^https$/ }),
  tls: z.strictObject({ caFile: path, certFile: path, keyFile: path }),
});

/** Another gateway of the organization, as listed in `doorsFile`. */
const otherGateway = z.strictObject({
  name: z.string().min(1),
  url: z.url({ protocol: /^https$/ }),
  /** Name of that node's TesseraNode. If absent, the node accepts no private transactions. */
  tessera: z.string().min(1).optional(),
});

/** Content of `doorsFile`. The gateway reloads it as nodes are added and removed. */
export const otherGatewaysSchema = z.strictObject({
  doors: z.array(otherGateway).max(256),
  /** Set for a tenant. The gateways then belong to this organization. */
  host: boundCa.optional(),
});
export type OtherGateway = z.output<typeof otherGateway>;

export const gatewayConfigSchema = z.strictObject({
  node: nodeIdentity.extend({
    /** `Signer` is a gateway without its own node. */
    role: z.enum(['Validator', 'Member', 'Signer']),
  }),
  chain: z.strictObject({
    /** Must not be 1: GoQuorum mistakes EIP-155 signatures for chain ID 1 (v 37 and 38) for private transactions. */
    chainId: z.int().min(2),
    /** SHA-256 of genesis.json and the hash of its configuration. Accounts are bound to both. */
    genesisSha256: z.string().min(1),
    configHash: z.string().min(1),
    /**
     * `<genesisSha256>/<configHash>` of this chain before each transition. A database bound to one of them belongs to
     * this chain.
     */
    earlier: z.array(z.string().min(1)).readonly().optional(),
  }),
  listen: z.strictObject({ door: listener(8443), ops: listener(9443), probes: listener(8080) }).prefault({}),
  tls: z.strictObject({ certFile: path, keyFile: path, organizationCaFile: path, operatorCaFile: path }),
  external: z.array(external).readonly().optional(),
  /** geth on loopback. If null, requests go to the organization's other gateways. */
  upstream: z
    .strictObject({
      http: z.url().default('http://127.0.0.1:8545'),
      ws: z.url().default('ws://127.0.0.1:8546'),
      metrics: z.url().default('http://127.0.0.1:6060/debug/metrics/prometheus'),
    })
    .nullable()
    .prefault({}),
  tessera: tessera.optional(),
  /** If set, the node serves requests only once geth has loaded the permission contracts. */
  permissioning: gatewayPermissioningSchema.optional(),
  /** File that lists the organization's other gateways, which serve requests while this node is down or lagging. */
  doorsFile: path.optional(),
  /** Ignored by a gateway that is given an issuers file. */
  issuers: z.array(trustedIssuer).default([]),
  cors: z.strictObject({ origins: z.array(z.string()).default([]) }).prefault({}),
  /** Turns on the payments page. */
  page: pageSignIn.optional(),
  limits: z
    .strictObject({
      /** Sustained rate per subject. */
      requestsPerSecond: z.number().positive().default(200),
      burst: z.int().min(1).default(400),
      /** Maximum number of requests in flight at this gateway. */
      concurrency: z.int().min(1).default(256),
      maxBodyBytes: z.int().min(1024).default(5_242_880),
      maxBatch: z.int().min(1).default(100),
    })
    .prefault({}),
  /** Enables debug_traceTransaction. Only a Member's gateway reads this. */
  tracing: z
    .strictObject({ timeoutSeconds: z.number().positive().max(60), concurrency: z.int().min(1).max(16) })
    .optional(),
  /** Observation of the chain and peers. A gateway with a database contributes to the organization's ledger. */
  ledger: z
    .strictObject({
      /** If false, no blocks or transactions are indexed. */
      enabled: z.boolean().optional(),
      /** The member directory, reloaded on change. */
      membersFile: path.optional(),
      /** Retention of blocks, transactions and events. Data is dropped in whole months. */
      retentionDays: z.int().min(1).max(36_500).default(400),
      /** Blocks before this one are not read. */
      startBlock: z.int().min(0).optional(),
      /** Size of the ledger's tables at which storing pauses. The default depends on the database (size-limit.ts). */
      maxBytes: z.int().min(0).optional(),
    })
    .prefault({}),
  logging: z
    .strictObject({ level: z.enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent']).default('info') })
    .prefault({}),
  /** Containers in the pod, identified by uid, whose process evidence is served on the ops port. */
  evidence,
  /** Absent if the gateway does not sign. */
  signer: signer
    .refine(({ service, accounts }) => service !== undefined || !accounts[0]?.imported, {
      path: ['service'],
      message: 'is required when the first account is imported: an imported key never signs the audit log',
    })
    .optional(),
});

export type GatewayConfig = z.infer<typeof gatewayConfigSchema>;
/** Content of door.json before defaults are applied. */
export type GatewayConfigInput = z.input<typeof gatewayConfigSchema>;
export type SignerConfig = NonNullable<GatewayConfig['signer']>;
export type DatabaseConfig = SignerConfig['database'];
export type ExternalConfig = z.output<typeof external>;
export type TesseraConfig = NonNullable<GatewayConfig['tessera']>;

export class ConfigError extends Error {
  override name = 'ConfigError';
}

export function parseGatewayConfig(input: unknown, where: string): GatewayConfig {
  const result = gatewayConfigSchema.safeParse(input);
  if (result.success) return result.data;
  const faults = result.error.issues.map((issue) => `${issue.path.join('.') || '(top level)'}: ${issue.message}`);
  throw new ConfigError(
    `${where} is not a valid gateway configuration: ${faults.join('; ')}. ` +
      'The operator writes this file; if it was edited by hand, delete the Secret and let the operator write it again.',
  );
}

/** Errors name fields, but never quote values from the file. */
export function readGatewayConfig(file: string): GatewayConfig {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw new ConfigError(
      `cannot read the gateway configuration ${file}: ${(error as NodeJS.ErrnoException).code ?? error}. ` +
        'Check that the Secret is mounted there and readable by this uid, or pass another file with --config.',
    );
  }
  const input = parseJson(text);
  if (input === undefined)
    throw new ConfigError(
      `${file} is not JSON. The operator writes this file; delete the Secret to have it rewritten.`,
    );
  return parseGatewayConfig(input, file);
}
