/** Mount paths in the Tessera container. */
import { TESSERA_SIDECAR } from '@quorum-operator/common/base/names.ts';

export const tesseraPaths = {
  config: '/config',
  tls: '/tls',
  data: '/data',
  /** Memory volume with keys in Tessera's file format, and the files that contain a password. */
  keyFiles: '/run/tessera-keys',
  /** Memory volume shared with the Tessera sidecar. */
  thirdParty: '/run/third-party',
  driver: '/tessera/lib/postgresql-driver.jar',
} as const;

/** Socket of Tessera's ThirdParty server, in both containers. A Unix socket path has at most 107 bytes. */
export const THIRD_PARTY_SOCKET = `${tesseraPaths.thirdParty}/tessera.sock`;

/** Socket of Tessera's Q2T server, which the Tessera sidecar relays. */
export const Q2T_SOCKET = `${tesseraPaths.thirdParty}/q2t.sock`;

/** Mount path of the ConfigMap with database.json, in the `keys` container and the Tessera sidecar. */
export const DATABASE_RECORD_PATH = '/etc/quorum/database';

/** Mount paths in the `keys` init container. */
export const keysPaths = {
  config: '/etc/quorum/tessera-keys',
  /** Key Secrets, one directory per key. */
  secrets: '/etc/quorum/keys',
  tls: '/etc/quorum/tls',
  organizationCa: '/etc/quorum/organization-ca',
  databasePassword: '/etc/quorum/database-password',
} as const;

export const tesseraSidecarPaths = {
  config: `/etc/quorum/${TESSERA_SIDECAR}`,
  tls: '/etc/quorum/tls',
  operatorCa: '/etc/quorum/operator-ca',
  organizationCa: '/etc/quorum/organization-ca',
  membersCa: '/etc/quorum/members-ca',
} as const;
