import type { VaultKey } from '@quorum-operator/common/api/tessera-vault.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import { peerUrl, type TesseraParent } from '../../../domain/tessera/parent.ts';
import { vaultKeyData, vaultKinds } from '../../../domain/tessera/vaults.ts';
import type { TesseraConfiguration } from '../config-schema.ts';
import { Q2T_SOCKET, THIRD_PARTY_SOCKET, tesseraPaths } from './paths.ts';

export type TesseraDatabase =
  | { readonly kind: 'embedded' }
  | {
      readonly kind: 'postgres';
      readonly host: string;
      readonly port: number;
      readonly name: string;
      readonly user: string;
      /** CA bundle in PEM format. */
      readonly caBundle: string;
      /** Client certificate. If absent, Tessera logs in with a password that is inserted at startup. */
      readonly client?:
        | {
            readonly certificate: string;
            /** PEM. */
            readonly key: string;
            /** Base64 PKCS#8 DER, the only key format that the JDBC driver reads. */
            readonly keyDer: string;
          }
        | undefined;
    };

export type TesseraKeyPlan = {
  readonly name: string;
  readonly publicKey: string;
} & (
  | { readonly source: 'secretRef'; readonly secretName: string }
  | { readonly source: 'hsmSealed'; readonly secretName: string; readonly doors: readonly string[] }
  | { readonly source: 'vault'; readonly vault: VaultKey }
);

export interface TesseraPlan {
  readonly peers: readonly { readonly name: string; readonly url: string }[];
  /** The first key is the default sender. */
  readonly keys: readonly TesseraKeyPlan[];
  readonly database: TesseraDatabase;
  /** CA certificates of the members, in PEM format. */
  readonly memberCas: readonly string[];
  /** CA certificate for the organization's GoQuorum nodes, in PEM format. */
  readonly nodesCa: string;
  readonly privacyEnhancements?: boolean | undefined;
  /** Public keys whose payloads the user has abandoned. */
  readonly forgottenKeys?: readonly string[] | undefined;
}

/**
 * Truststore with the members' CAs. With PEM files, Tessera would trust only the last CA of each subject, but two
 * members, or a CA and its successor, may share a subject.
 */
export const MEMBERS_FILE = 'members.jks';
/** Not secret: Java only checks integrity with it. Passed in the environment so as not to look like a credential. */
export const MEMBERS_PASSWORD = 'certificates';
export const NODES_CA_FILE = 'nodes-ca.crt';

/**
 * Time between announcements. Tessera gives every request to a peer 0.75 of it, and forgets a peer that takes longer.
 * The peer answers an announcement after one round trip per key: 32 keys at 120 ms need 4.2 s, and the default allows 3.75 s.
 * The limit must stay below geth's 15 s (`--ptm.timeout`), so that a sender learns that a recipient does not respond.
 */
const PARTY_INFO_INTERVAL_MS = 10_000;

/** Whether an encrypted database password must be inserted into the configuration when the pod starts. */
export function hasPassword({ database }: Pick<TesseraPlan, 'database'>): boolean {
  return database.kind === 'embedded' || database.client === undefined;
}

/** Omits the database password, which the `keys` container inserts. */
export function tesseraConfig(parent: TesseraParent, plan: TesseraPlan): TesseraConfiguration {
  return {
    // The allowlist compares addresses with host names, which fails behind Services. NetworkPolicies and certificates
    // control access.
    useWhiteList: false,
    disablePeerDiscovery: true,
    features: {
      enableRemoteKeyValidation: true,
      enablePrivacyEnhancements: plan.privacyEnhancements ?? false,
      enableMultiplePrivateStates: false,
    },
    jdbc: jdbc(plan.database),
    serverConfigs: servers(parent),
    peer: plan.peers.map(({ url }) => ({ url })),
    keys: keys(plan),
    alwaysSendTo: [],
  };
}

function servers(parent: TesseraParent): TesseraConfiguration['serverConfigs'] {
  const { tls, config } = tesseraPaths;
  const members = `${config}/${MEMBERS_FILE}`;
  return [
    {
      app: 'P2P',
      communicationType: 'REST',
      serverAddress: peerUrl(parent).replace(/\/$/, ''),
      // Tessera takes only the port from a binding address (ServerUtils.buildWebServer) and listens on IPv4 and IPv6.
      bindingAddress: `https://0.0.0.0:${ports.tesseraPeer}`,
      properties: { partyInfoInterval: String(PARTY_INFO_INTERVAL_MS) },
      sslConfig: {
        tls: 'STRICT',
        serverTrustMode: 'CA',
        serverTlsKeyPath: `${tls}/tls.key`,
        serverTlsCertificatePath: `${tls}/tls.crt`,
        sslConfigType: 'SERVER_AND_CLIENT',
        serverTrustStore: members,
        clientTrustMode: 'CA',
        clientTlsKeyPath: `${tls}/tls.key`,
        clientTlsCertificatePath: `${tls}/tls.crt`,
        clientTrustStore: members,
      },
    },
    // The Tessera sidecar serves the Q2T port (ADR 0044).
    { app: 'Q2T', communicationType: 'REST', serverAddress: `unix:${Q2T_SOCKET}` },
    {
      app: 'ThirdParty',
      communicationType: 'REST',
      // Use a Unix socket: with a port, Tessera would listen on every interface regardless of the host.
      serverAddress: `unix:${THIRD_PARTY_SOCKET}`,
    },
  ];
}

export function plannedVaults({ keys: all }: Pick<TesseraPlan, 'keys'>): VaultKey[] {
  return all.flatMap((key) => (key.source === 'vault' ? [key.vault] : []));
}

function keys(plan: TesseraPlan): TesseraConfiguration['keys'] {
  const keyData = plan.keys.map((key) =>
    key.source === 'vault'
      ? vaultKeyData(key.vault)
      : {
          privateKeyPath: `${tesseraPaths.keyFiles}/${key.name}.key`,
          publicKeyPath: `${tesseraPaths.keyFiles}/${key.name}.pub`,
        },
  );
  const keyVaultConfigs = vaultKinds(plannedVaults(plan)).map(({ type, properties }) => ({
    keyVaultType: type,
    properties,
  }));
  return { ...(keyVaultConfigs.length > 0 ? { keyVaultConfigs } : {}), keyData } as TesseraConfiguration['keys'];
}

function jdbc(database: TesseraDatabase): TesseraConfiguration['jdbc'] {
  if (database.kind === 'embedded') {
    return {
      url: `jdbc:h2:${tesseraPaths.data}/tessera;MODE=Oracle;TRACE_LEVEL_SYSTEM_OUT=0`,
      username: 'sa',
      password: '',
      autoCreateTables: true,
    };
  }
  const { host, port, name, user, client } = database;
  const { config } = tesseraPaths;
  const own = client ? `&sslcert=${config}/database.crt&sslkey=${config}/database.pk8` : '';
  return {
    url: `jdbc:postgresql://${host}:${port}/${name}?sslmode=verify-full&sslrootcert=${config}/database-ca.crt${own}`,
    username: user,
    password: '',
    // Tessera runs its own DDL in a database that has no tables yet.
    autoCreateTables: true,
  };
}
