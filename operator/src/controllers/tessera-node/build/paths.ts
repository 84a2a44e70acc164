/** Where Tessera finds its files; the StatefulSet mounts them there. */
export const tesseraPaths = {
  config: '/config',
  tls: '/tls',
  data: '/data',
  /** Memory: keys in Tessera's file format, and what has a password. */
  keyFiles: '/run/tessera-keys',
  /** Memory, shared with the companion. */
  thirdParty: '/run/third-party',
  driver: '/tessera/lib/postgresql-driver.jar',
} as const;

/** Of Tessera's third-party server, in both containers; 107 bytes at most. */
export const THIRD_PARTY_SOCKET = `${tesseraPaths.thirdParty}/tessera.sock`;

/** Tessera's Q2T server while the Tessera sidecar relays it. */
export const Q2T_SOCKET = `${tesseraPaths.thirdParty}/q2t.sock`;

/** Of the container that puts keys into memory. */
export const keysPaths = {
  config: '/etc/quorum/tessera-keys',
  /** Keys as their Secrets have them, one folder a key. */
  secrets: '/etc/quorum/keys',
  tls: '/etc/quorum/tls',
  organizationCa: '/etc/quorum/organization-ca',
  databasePassword: '/etc/quorum/database-password',
} as const;

export const companionPaths = {
  config: '/etc/quorum/companion',
  tls: '/etc/quorum/tls',
  operatorCa: '/etc/quorum/operator-ca',
  organizationCa: '/etc/quorum/organization-ca',
  membersCa: '/etc/quorum/members-ca',
} as const;
