import { LEDGER_RETENTION_DAYS } from '@quorum-operator/common/api/ledger.ts';
import { GATEWAY, ports, uids } from '@quorum-operator/common/base/names.ts';
import type { GatewayConfig, GatewayConfigInput } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { ReplacementRecord } from '@quorum-operator/common/contracts/token-file.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { POLICIES_FILE } from '@quorum-operator/common/policies/document.ts';
import { secretData } from '../pki/secrets.ts';
import { shortHash, stableJson } from '../workload/children/hash.ts';
import { manifest } from '../workload/children/manifest.ts';
import { type NodeParent, nodeLabels } from '../workload/children/node-parent.ts';
import { type ExternalListener, listenerConfig } from './external-listener.ts';
import { daemonProcesses, type ModuleSettings, moduleFile } from './module.ts';
import { GATEWAYS_KEY, MEMBERS_KEY } from './peers.ts';

/** Mount paths in the gateway's container. */
export const gatewayPaths = {
  config: `/etc/quorum/${GATEWAY}`,
  tls: '/etc/quorum/tls',
  operatorCa: '/etc/quorum/operator-ca',
  organizationCa: '/etc/quorum/organization-ca',
  token: '/etc/quorum/token',
  pin: '/etc/quorum/pin',
  databaseTls: '/etc/quorum/database-tls',
  databasePassword: '/etc/quorum/database-password',
  fingerprintKey: '/etc/quorum/fingerprint-key',
  databaseCa: '/etc/quorum/database-ca',
  policies: '/etc/quorum/policies',
  transactionManagerTls: '/etc/quorum/ptm-tls',
  gateways: `/etc/quorum/${GATEWAY}s`,
  issuers: '/etc/quorum/issuers',
  softhsm: '/run/softhsm',
  database: '/var/lib/quorum',
} as const;

export type SignerDatabase =
  | {
      readonly kind: 'postgres';
      readonly host: string;
      readonly port: number;
      readonly database: string;
      readonly user: string;
      /** The server's certificate is issued by a CA other than the organization's. */
      readonly ownCa: boolean;
      /** The gateway logs in with a password instead of a client certificate. */
      readonly password?: boolean;
    }
  | { readonly kind: 'embedded' };

export interface GatewaySigner {
  readonly name: string;
  readonly accounts: readonly {
    readonly name: string;
    readonly address: string;
    readonly keyId: string;
    readonly succeeds?: string | undefined;
    readonly usedElsewhere?: boolean | undefined;
    readonly retired?: boolean | undefined;
    readonly imported?: boolean | undefined;
  }[];
  readonly module: ModuleSettings;
  readonly tokenLabel: string;
  readonly tokenSerial: string;
  /** Imported keys may be exportable under a wrapping key. */
  readonly exportable?: boolean | undefined;
  readonly replacement?: Omit<ReplacementRecord, 'accountProof'> | undefined;
  /** The token or token user whose key signs the audit log's checkpoints. */
  readonly service?: { readonly label: string; readonly serial: string; readonly keyId: string } | undefined;
  readonly database: SignerDatabase;
  readonly ledger?: Omit<GatewayConfig['ledger'], 'membersFile'> | undefined;
  readonly page?: GatewayConfig['page'];
  readonly sessions: { readonly defaultSeconds: number; readonly maxSeconds: number };
  readonly anchor?: { readonly account?: string | undefined; readonly everySeconds: number } | undefined;
}

export interface GatewayPlan {
  readonly chain: {
    readonly chainId: number;
    readonly genesisSha256: string;
    readonly configHash: string;
    readonly earlier?: readonly string[];
  };
  readonly cors: readonly string[];
  readonly limits: {
    readonly requestsPerSecond: number;
    readonly burst: number;
    readonly concurrency: number;
    readonly maxBodyBytes: number;
    readonly maxBatch: number;
  };
  readonly external?: readonly ExternalListener[] | undefined;
  readonly tracing?: GatewayConfig['tracing'];
  readonly permissioning?: GatewayConfig['permissioning'];
  readonly signer?: GatewaySigner | undefined;
  readonly transactionManager?: { readonly name: string; readonly url: string } | undefined;
}

/** Sessions of the process that signs checkpoints: one in use and one spare. */
const SERVICE_SESSIONS = 2;

/** Builds the content of door.json. It refers to PINs, tokens and keys only by file path. */
export function gatewayConfig(parent: NodeParent, plan: GatewayPlan): GatewayConfigInput {
  return {
    node: {
      name: parent.name,
      namespace: parent.namespace,
      organization: parent.organization,
      consortium: parent.consortium,
      role: parent.role,
    },
    chain: plan.chain,
    listen: { door: { port: ports.gateway }, ops: { port: ports.ops }, probes: { port: ports.probes } },
    tls: {
      certFile: `${gatewayPaths.tls}/tls.crt`,
      keyFile: `${gatewayPaths.tls}/tls.key`,
      organizationCaFile: `${gatewayPaths.organizationCa}/ca.crt`,
      operatorCaFile: `${gatewayPaths.operatorCa}/ca.crt`,
    },
    ...(plan.external?.length ? { external: plan.external.map(listenerConfig) } : {}),
    upstream: {
      http: `http://127.0.0.1:${ports.gethHttp}`,
      ws: `ws://127.0.0.1:${ports.gethWebSocket}`,
      metrics: `http://127.0.0.1:${ports.gethMetrics}/debug/metrics/prometheus`,
    },
    doorsFile: `${gatewayPaths.gateways}/${GATEWAYS_KEY}`,
    ...(plan.transactionManager ? { tessera: tesseraConfig(plan.transactionManager) } : {}),
    cors: { origins: [...plan.cors] },
    page: plan.signer?.page,
    limits: plan.limits,
    ...(plan.tracing ? { tracing: plan.tracing } : {}),
    ...(plan.permissioning ? { permissioning: plan.permissioning } : {}),
    ledger: {
      membersFile: `${gatewayPaths.gateways}/${MEMBERS_KEY}`,
      retentionDays: LEDGER_RETENTION_DAYS,
      ...plan.signer?.ledger,
    },
    logging: { level: 'info' },
    evidence: {
      processes: [
        { container: 'geth', uid: uids.geth, command: 'geth' },
        { container: GATEWAY, uid: uids.sidecar, command: 'main.mjs' },
        ...daemonProcesses(plan.signer?.module),
      ],
    },
    ...(plan.signer ? { signer: signerConfig(plan.signer) } : {}),
  };
}

/** The gateway uses the same client certificate as geth, and reloads it on renewal. */
function tesseraConfig(
  tessera: NonNullable<GatewayPlan['transactionManager']>,
): NonNullable<GatewayConfigInput['tessera']> {
  const file = (name: string) => `${gatewayPaths.transactionManagerTls}/${name}`;
  return { ...tessera, tls: { caFile: file('ca.crt'), certFile: file('tls.crt'), keyFile: file('tls.key') } };
}

function signerConfig(signer: GatewaySigner): NonNullable<GatewayConfigInput['signer']> {
  return {
    name: signer.name,
    accounts: signer.accounts.map(({ name, address, keyId, succeeds, retired, imported, usedElsewhere }) => ({
      name,
      address,
      keyId,
      ...(succeeds ? { succeeds } : {}),
      ...(retired ? { retired } : {}),
      ...(imported ? { imported } : {}),
      ...(usedElsewhere ? { usedElsewhere } : {}),
      ...(imported && signer.exportable ? { exportable: true } : {}),
    })),
    hsm: {
      ...hsmConfig(signer.module, 'account'),
      tokenLabel: signer.tokenLabel,
      tokenSerial: signer.tokenSerial,
      ...(signer.replacement ? { earlierSerials: signer.replacement.earlierSerials } : {}),
      sessions: signer.module.sessions,
    },
    ...(signer.module.writablePaths ? { writablePaths: signer.module.writablePaths } : {}),
    ...(signer.replacement ? { replacements: signer.replacement.declared } : {}),
    ...(signer.service ? { service: serviceConfig(signer.module, signer.service) } : {}),
    database: databaseConfig(signer.database),
    ...(signer.anchor ? { anchor: anchorConfig(signer.anchor) } : {}),
    sessions: signer.sessions,
    policiesFile: `${gatewayPaths.policies}/${POLICIES_FILE}`,
  };
}

function anchorConfig({ account, everySeconds }: NonNullable<GatewaySigner['anchor']>) {
  return { everySeconds, ...(account === undefined ? {} : { account }) };
}

/** Configures the process that signs with the service token. Only the service PIN is mounted. */
function serviceConfig(
  module: ModuleSettings,
  { label, serial, keyId }: NonNullable<GatewaySigner['service']>,
): NonNullable<NonNullable<GatewayConfigInput['signer']>['service']> {
  return {
    hsm: {
      ...hsmConfig(module, 'service'),
      tokenLabel: label,
      tokenSerial: serial,
      pinFile: `${gatewayPaths.pin}/service-pin`,
      sessions: SERVICE_SESSIONS,
    },
    keyId,
  };
}

/** Each process has its own copy of the SoftHSM tokens, because a login rewrites them. */
function hsmConfig(module: ModuleSettings, process: 'account' | 'service') {
  const { environment, signTimeoutMs, softhsm } = module;
  const directory = `${gatewayPaths.softhsm}/${process}`;
  return {
    modulePath: moduleFile(module),
    signTimeoutMs,
    ...(Object.keys(environment).length > 0 ? { environment: { ...environment } } : {}),
    ...(softhsm ? { softhsm: { archiveFile: `${gatewayPaths.token}/token.tar.gz`, directory } } : {}),
  };
}

function databaseConfig(database: SignerDatabase): NonNullable<GatewayConfigInput['signer']>['database'] {
  if (database.kind === 'embedded') return { kind: 'embedded', directory: gatewayPaths.database };
  const { ownCa, password, ...server } = database;
  return {
    ...server,
    caFile: `${ownCa ? gatewayPaths.databaseCa : gatewayPaths.organizationCa}/ca.crt`,
    ...(password
      ? {
          passwordFile: `${gatewayPaths.databasePassword}/password`,
          fingerprintKeyFile: `${gatewayPaths.fingerprintKey}/key`,
        }
      : { certFile: `${gatewayPaths.databaseTls}/tls.crt`, keyFile: `${gatewayPaths.databaseTls}/tls.key` }),
  };
}

/** Selects a node's gateway configuration Secrets, including old ones. */
export const GATEWAY_CONFIG_LABEL = 'quorum-operator.io/config';

export function gatewayConfigName(gateway: string, config: GatewayConfigInput): string {
  return `${gateway}-door-${shortHash(stableJson(config))}`;
}

/**
 * The Secret is immutable. A new configuration gets a new name and so changes the pod template. A running pod's
 * configuration never changes, and the rollout restarts pods in a safe order.
 */
export function gatewayConfigSecret(parent: NodeParent, plan: GatewayPlan): Secret {
  const config = gatewayConfig(parent, plan);
  return manifest(
    {
      kind: 'Secret',
      name: gatewayConfigName(parent.name, config),
      namespace: parent.namespace,
      labels: { ...nodeLabels(parent), [GATEWAY_CONFIG_LABEL]: GATEWAY },
      owner: parent.owner,
    },
    { type: 'Opaque', immutable: true, data: secretData({ [`${GATEWAY}.json`]: stableJson(config) }) },
  );
}
