import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { DATABASE, DATABASE_USER } from '../../../domain/gateway/signer.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type SignerParent, signerChild } from '../parent.ts';

export const postgresPaths = {
  config: '/etc/quorum/postgres',
  tls: '/etc/quorum/tls',
  organizationCa: '/etc/quorum/organization-ca',
  /**
   * Outside /var/lib/postgresql, where the official images declare a VOLUME. containerd mounts a temporary directory
   * there, which would hide that part of the PVC.
   */
  volume: '/data',
  /** Directory `data` of the PVC, where stored volumes have their data. */
  data: '/data/data',
  run: '/run/postgresql',
  terminationMessage: '/dev/termination-log',
} as const;

/**
 * Returns the common name of the database's client certificate. It contains dots, which no node name does, so a node's
 * certificate from the same CA cannot log in.
 */
export function databaseCommonName(signer: string): string {
  return `${signer}.signer.database`;
}

const clientAuthentication = `# The signing sidecars, by certificate. Everything else is refused: other users, plain connections, local ones.
hostssl ${DATABASE} ${DATABASE_USER} all cert map=signers
`;

/**
 * Postgres logs FATAL for each `pg_isready` that no rule matches, but nothing when the probe leaves at the password
 * prompt. The role has no password, so this rule admits nobody.
 */
const probeRule = `local ${DATABASE} ${DATABASE_USER} scram-sha-256\n`;

const settings = `listen_addresses = '*'
port = 5432
unix_socket_directories = '${postgresPaths.run}'
hba_file = '${postgresPaths.config}/pg_hba.conf'
ident_file = '${postgresPaths.config}/pg_ident.conf'
ssl = on
ssl_min_protocol_version = 'TLSv1.3'
ssl_cert_file = '${postgresPaths.tls}/tls.crt'
ssl_key_file = '${postgresPaths.tls}/tls.key'
ssl_ca_file = '${postgresPaths.organizationCa}/ca.crt'
password_encryption = 'scram-sha-256'
max_connections = 100
shared_buffers = '64MB'
jit = off
log_connections = off
log_statement = 'none'
timezone = 'UTC'
log_timezone = 'UTC'
`;

/**
 * Checks the volume, initializes it if it is empty, and starts the server. POSIX shell: the Alpine images run it with
 * BusyBox. The text is hashed, so any edit, even of a comment, restarts each provisioned database and pauses its signer.
 */
const start = `#!/bin/sh
set -eu
umask 077
data=${postgresPaths.data}

# The operator copies the termination message into the HsmSigner's status.
fail() {
  echo "$1" >&2
  echo "$1" > ${postgresPaths.terminationMessage} || true
  exit 1
}

# initdb and single-user mode need a passwd entry. The official images have none for this uid, but include nss_wrapper.
provide_user() {
  if id -un >/dev/null 2>&1; then return; fi
  for library in /usr/lib/*/libnss_wrapper.so /usr/lib*/libnss_wrapper.so; do
    [ -e "$library" ] || continue
    echo "database:x:$(id -u):$(id -g)::/nonexistent:/bin/false" > ${postgresPaths.run}/passwd
    echo "database:x:$(id -g):" > ${postgresPaths.run}/group
    export LD_PRELOAD="$library" NSS_WRAPPER_PASSWD=${postgresPaths.run}/passwd NSS_WRAPPER_GROUP=${postgresPaths.run}/group
    return
  done
  fail "The image has neither a user with uid $(id -u) nor nss_wrapper. Set spec.database.provision.image to an official postgres image."
}

version=$(postgres --version) ||
  fail "The image has no postgres program on its PATH. Set spec.database.provision.image to an official postgres image."
major=$(echo "$version" | sed 's/^[^0-9]*//; s/[^0-9].*//')

if [ ! -s "$data/PG_VERSION" ]; then
  # Release 0.1.0 with an official image left an empty mount point here, or one with an unused data.new in it.
  rm -rf "$data.new" "$data/data.new"
  [ ! -e "$data" ] || rmdir "$data" ||
    fail "Directory $data has files but no PG_VERSION, and was left unchanged. Restore the volume or a backup."
  # The rename is atomic, so an interrupted initialization starts again from nothing.
  (
    provide_user
    initdb --pgdata="$data.new" --username=postgres --auth=reject --encoding=UTF8 --locale=C.UTF-8 --data-checksums
    echo 'CREATE ROLE ${DATABASE_USER} LOGIN;' | postgres --single -D "$data.new" -c exit_on_error=on postgres
    echo 'CREATE DATABASE ${DATABASE} OWNER ${DATABASE_USER};' | postgres --single -D "$data.new" -c exit_on_error=on postgres
  )
  mv "$data.new" "$data"
  sync
fi

stored=$(cat "$data/PG_VERSION")
[ "$stored" = "$major" ] ||
  fail "The volume holds data of PostgreSQL $stored, but the image has PostgreSQL $major. The data is unchanged. Set spec.database.provision.image to an image of version $stored, such as postgres:$stored."

# Applying fsGroup to a volume adds group write permission, which Postgres refuses.
chmod 0700 "$data"

# The server reads its certificate when it is told to; certificates are renewed in place.
tls() { cat ${postgresPaths.tls}/tls.crt ${postgresPaths.organizationCa}/ca.crt; }
server=$$
before=$(tls)
(
  while sleep 30 && kill -0 "$server"; do
    now=$(tls) || continue
    if [ "$now" != "$before" ]; then
      before=$now
      kill -HUP "$server" || exit 0
    fi
  done
) &

exec postgres -D "$data" -c config_file=${postgresPaths.config}/postgresql.conf
`;

/** The files whose change restarts the database. The probe's rule can wait for the next start or reload. */
export function postgresFiles(parent: SignerParent): Record<string, string> {
  return {
    'pg_hba.conf': clientAuthentication,
    'pg_ident.conf': `signers ${databaseCommonName(parent.name)} ${DATABASE_USER}\n`,
    'postgresql.conf': settings,
    'start.sh': start,
  };
}

export function postgresConfigMap(parent: SignerParent): ConfigMap {
  return manifest(
    { kind: 'ConfigMap', name: objectNames.postgres(parent.name), ...signerChild(parent, 'postgres') },
    { data: { ...postgresFiles(parent), 'pg_hba.conf': clientAuthentication + probeRule } },
  );
}
