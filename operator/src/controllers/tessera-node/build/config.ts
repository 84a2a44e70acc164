import { ports, TESSERA_SIDECAR, uids } from '@quorum-operator/common/base/names.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import type { TesseraKeysConfigInput } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import type { TesseraSidecarConfigInput } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { secretData } from '../../../domain/pki/secrets.ts';
import { trustStore } from '../../../domain/pki/trust-store.ts';
import { type TesseraParent, tesseraLabels } from '../../../domain/tessera/parent.ts';
import { shortHash, stableJson } from '../../../domain/workload/children/hash.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { logFiles } from './logging.ts';
import {
  DATABASE_RECORD_PATH,
  keysPaths,
  Q2T_SOCKET,
  THIRD_PARTY_SOCKET,
  tesseraPaths,
  tesseraSidecarPaths,
} from './paths.ts';
import {
  hasPassword,
  MEMBERS_FILE,
  MEMBERS_PASSWORD,
  NODES_CA_FILE,
  plannedVaults,
  type TesseraKeyPlan,
  type TesseraPlan,
  tesseraConfig,
} from './tessera-config.ts';

const EXPECTED_FILE = `${DATABASE_RECORD_PATH}/${DATABASE_FILE}`;
/** The database client's key as PEM, for the `keys` container. */
export const DATABASE_KEY_FILE = 'database.key';

export function tesseraSidecarConfig(parent: TesseraParent, plan: TesseraPlan): TesseraSidecarConfigInput {
  const { database } = plan;
  return {
    node: nodeOf(parent),
    listen: { ops: { port: ports.ops }, probes: { port: ports.probes } },
    tls: {
      certFile: `${tesseraSidecarPaths.tls}/tls.crt`,
      keyFile: `${tesseraSidecarPaths.tls}/tls.key`,
      organizationCaFile: `${tesseraSidecarPaths.organizationCa}/ca.crt`,
      operatorCaFile: `${tesseraSidecarPaths.operatorCa}/ca.crt`,
    },
    tessera: {
      thirdParty: THIRD_PARTY_SOCKET,
      p2p: `https://127.0.0.1:${ports.tesseraPeer}`,
      publicKeys: plan.keys.map(({ publicKey }) => publicKey),
    },
    ...(database.kind === 'embedded'
      ? { databaseDirectory: tesseraPaths.data }
      : { database: { host: database.host, port: database.port, name: database.name, user: database.user } }),
    q2tRelay: {
      listen: { port: ports.tesseraQ2T },
      socket: Q2T_SOCKET,
      nodesCa: plan.nodesCa,
      forgottenKeys: [...(plan.forgottenKeys ?? [])],
      expectedFile: EXPECTED_FILE,
    },
    peers: plan.peers.map(({ name, url }) => ({ name, url })),
    membersCaFiles: [`${tesseraSidecarPaths.membersCa}/ca.crt`],
    evidence: {
      processes: [
        { container: 'tessera', uid: uids.tessera },
        { container: TESSERA_SIDECAR, uid: uids.sidecar, command: 'main.mjs' },
      ],
    },
  };
}

function nodeOf({ name, namespace, organization, consortium }: TesseraParent) {
  return { name, namespace, organization, consortium };
}

type FileKey = Exclude<TesseraKeyPlan, { source: 'vault' }>;

/** Tessera reads these keys from in-memory files. It fetches vault keys itself. */
export function fileKeys({ keys }: Pick<TesseraPlan, 'keys'>): FileKey[] {
  return keys.filter((key): key is FileKey => key.source !== 'vault');
}

/** Configures the init container that writes keys and credentials to memory. */
export function keysConfig(parent: TesseraParent, plan: TesseraPlan): TesseraKeysConfigInput {
  const folder = (name: string) => `${keysPaths.secrets}/${name}`;
  const memory = tesseraPaths.keyFiles;
  return {
    node: nodeOf(parent),
    tls: {
      certFile: `${keysPaths.tls}/tls.crt`,
      keyFile: `${keysPaths.tls}/tls.key`,
      organizationCaFile: `${keysPaths.organizationCa}/ca.crt`,
    },
    directory: memory,
    keys: fileKeys(plan).map((key) => {
      const { name, publicKey } = key;
      return key.source === 'hsmSealed'
        ? { name, publicKey, source: 'hsmSealed', sealedFile: `${folder(name)}/${name}.json`, doors: [...key.doors] }
        : { name, publicKey, source: 'secretRef', privateKeyFile: `${folder(name)}/privateKey` };
    }),
    ...(hasPassword(plan)
      ? {
          credentials: {
            templateFile: `${keysPaths.config}/config.json`,
            passwordFile: `${keysPaths.databasePassword}/password`,
            configFile: `${memory}/config.json`,
            masterSecretFile: `${memory}/master-secret`,
          },
        }
      : {}),
    database: { expectedFile: EXPECTED_FILE, place: databasePlace(plan) },
  };
}

function databasePlace({ database }: TesseraPlan): NonNullable<TesseraKeysConfigInput['database']>['place'] {
  if (database.kind === 'embedded') return { directory: tesseraPaths.data };
  const { host, port, name, user, client } = database;
  const login = client
    ? { certFile: `${keysPaths.config}/database.crt`, keyFile: `${keysPaths.config}/${DATABASE_KEY_FILE}` }
    : { passwordFile: `${keysPaths.databasePassword}/password` };
  return { host, port, database: name, user, caFile: `${keysPaths.config}/database-ca.crt`, ...login };
}

export const CONFIG_LABEL = 'quorum-operator.io/config';
const TESSERA_SIDECAR_FILE = `${TESSERA_SIDECAR}.json`;
export const KEYS_FILE = 'keys.json';

/**
 * Builds the immutable Secret `<tessera>-config-<hash>` with the files that the pod's containers read at startup. Each
 * container mounts only its own files. A new configuration has a new name, and so restarts the pod. The Secret holds no
 * Tessera key and no password.
 */
export function configSecret(parent: TesseraParent, plan: TesseraPlan): Secret {
  const client = plan.database.kind === 'postgres' ? plan.database.client : undefined;
  const texts: Record<string, string> = {
    'config.json': stableJson(tesseraConfig(parent, plan)),
    [TESSERA_SIDECAR_FILE]: stableJson(tesseraSidecarConfig(parent, plan)),
    [KEYS_FILE]: stableJson(keysConfig(parent, plan)),
    [NODES_CA_FILE]: plan.nodesCa,
    ...(plan.database.kind === 'postgres' ? { 'database-ca.crt': plan.database.caBundle } : {}),
    ...(client ? { 'database.crt': client.certificate, [DATABASE_KEY_FILE]: client.key } : {}),
    ...logFiles(plannedVaults(plan)),
  };
  const binary = {
    [MEMBERS_FILE]: trustStore(plan.memberCas, MEMBERS_PASSWORD).toString('base64'),
    ...(client ? { 'database.pk8': client.keyDer } : {}),
  };
  const hash = shortHash(stableJson({ ...texts, ...binary }));
  return manifest(
    {
      kind: 'Secret',
      name: `${parent.name}-config-${hash}`,
      namespace: parent.namespace,
      labels: { ...tesseraLabels(parent), [CONFIG_LABEL]: 'tessera' },
      owner: parent.owner,
    },
    { type: 'Opaque', immutable: true, data: { ...secretData(texts), ...binary } },
  );
}

export function tesseraFiles(configuration: Secret): string[] {
  return Object.keys(configuration.data ?? {})
    .filter((file) => ![TESSERA_SIDECAR_FILE, KEYS_FILE, DATABASE_KEY_FILE].includes(file))
    .sort();
}
