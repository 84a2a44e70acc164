/** Shared labels, user IDs, ports and object names. Changing one requires a migration and an ADR. */

export const GROUP = 'quorum-operator.io';
export const VERSION = 'v1alpha1';

export const FIELD_MANAGER = 'quorum-operator';
export const STATUS_FIELD_MANAGER = 'quorum-operator-status';

export const labels = {
  managedBy: 'app.kubernetes.io/managed-by',
  name: 'app.kubernetes.io/name',
  instance: 'app.kubernetes.io/instance',
  consortium: `${GROUP}/consortium`,
  organization: `${GROUP}/organization`,
  /** Namespace label with the Consortium's environment. Admission policies use it to require image digests. */
  environment: `${GROUP}/environment`,
  component: `${GROUP}/component`,
  role: `${GROUP}/role`,
  signer: `${GROUP}/signer`,
  /** Set on a running pod whose gateway may write to a database with this minimum version. */
  minWriter: `${GROUP}/min-writer`,
} as const;

export const MANAGED_BY = 'quorum-operator';

/** Each container has its own uid and matching gid, so that containers in a pod cannot read each other's memory. */
export const uids = {
  operator: 10000,
  geth: 10001,
  tessera: 10002,
  sidecar: 10003,
  postgres: 10004,
  hsmDaemon: 10006,
} as const;

/** Released name of the gateway's container, subcommand, client port and configuration file. */
export const GATEWAY = 'door';
/** Released name of the Tessera sidecar's container, subcommand and configuration file. */
export const TESSERA_SIDECAR = 'companion';
/** Released name of the ingress probe's container and subcommand. */
export const INGRESS_PROBE = 'outsider';

export const HSM_DAEMON = 'hsm-daemon';

export const ports = {
  gateway: 8443,
  ops: 9443,
  probes: 8080,
  gethHttp: 8545,
  gethWebSocket: 8546,
  gethMetrics: 6060,
  peer: 30303,
  tesseraPeer: 9000,
  tesseraQ2T: 9101,
  postgres: 5432,
} as const;

/**
 * Gateway ports for clients outside the cluster. A node's pod can serve its own exposure and its signer's. A proxy has
 * another port than direct clients, so that a pod which has yet to restart never mistakes one for the other.
 */
export const externalPorts = {
  QuorumNode: { direct: 8444, proxied: 8446 },
  HsmSigner: { direct: 8445, proxied: 8447 },
} as const;

/** ClusterRole that the RoleBinding in each organization's namespace refers to. */
export const ORGANIZATION_CLUSTER_ROLE = 'quorum-operator-organization';

export function segmentNamespace(namespace: string): string {
  return `${namespace}-tessera`;
}

export const objectNames = {
  organizationCa: 'organization-ca',
  membersCa: 'members-ca',
  operatorCa: 'operator-ca',
  operatorCaSecret: 'quorum-operator-ca',
  operatorClientTls: 'quorum-operator-client-tls',
  genesis: (consortium: string) => `${consortium}-genesis`,
  members: (consortium: string) => `${consortium}-members`,
  nodeKey: (node: string) => `${node}-nodekey`,
  peerService: (node: string) => `${node}-p2p`,
  externalPeerService: (node: string) => `${node}-p2p-external`,
  externalGatewayService: (name: string) => `${name}-rpc-external`,
  externalTls: (name: string) => `${name}-rpc-external-tls`,
  issuedExternalTls: (name: string) => `${name}-rpc-issued-tls`,
  tls: (name: string) => `${name}-tls`,
  /**
   * @param hash identifies the TesseraNode if it is not the node's original one. It goes before `-tls`, because
   * admission policies recognize certificate Secrets by that suffix.
   */
  ptmTls: (node: string, hash?: string) => (hash ? `${node}-ptm-${hash}-tls` : `${node}-ptm-tls`),
  peers: (node: string) => `${node}-peers`,
  gateways: (signer: string) => `${signer}-${GATEWAY}s`,
  issuers: (gateway: string) => `${gateway}-issuers`,
  pin: (signer: string) => `${signer}-pin`,
  token: (signer: string) => `${signer}-token`,
  signerOps: (signer: string) => `${signer}-ops`,
  policies: (signer: string) => `${signer}-policies`,
  postgres: (signer: string) => `${signer}-postgres`,
  postgresTls: (signer: string) => `${signer}-postgres-tls`,
  databaseTls: (signer: string) => `${signer}-database-tls`,
  /** Admission policies keep application pods from mounting Secrets whose names end in `-keys`. */
  fingerprintKey: (signer: string) => `${signer}-fingerprint-keys`,
} as const;

/** Default audience of the JWTs of an organization's users. */
export function audience(consortium: string, organization: string): string {
  return `quorum-operator:${consortium}:${organization}`;
}

export type CertificateRole = 'node' | 'tessera' | 'signer' | 'postgres' | 'operator' | 'monitoring' | 'backup';

/** Builds the URI SAN that determines a client certificate's permissions. */
export function certificateUri(consortium: string, organization: string, role: CertificateRole, name: string): string {
  return `quorum-operator://${consortium}/${organization}/${role}/${name}`;
}

export const OPERATOR_URI = 'quorum-operator://operator/operator/operator/quorum-operator';

/** The leader Lease, in the operator's namespace. */
export const LEASE_NAME = 'quorum-operator';
