import { spawnSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { canProvide, hasGo, programPath } from '@quorum-operator/common/test/programs/tools.ts';
import { findP11KitClient, hasP11KitServer } from '@quorum-operator/signer-sidecar/test/hsm/p11-kit-fixture.ts';
import { hasPgBouncer } from '@quorum-operator/signer-sidecar/test/store/pgbouncer-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { canLimitMemory } from '../bench/memory-cgroup.ts';
import { findLua } from '../chart/lua.ts';
import { kindObstacle } from '../cluster/kind.ts';
import { localObstacle } from '../cluster/local/cluster.ts';
import { possibleProvider } from '../cluster/provider.ts';
import { goQuorumSource } from '../goquorum/source.ts';
import { LONG_FILES } from './long-files.ts';
import type { Project } from './projects.ts';
import type { Need } from './skips.ts';

export interface Selection {
  readonly projects: readonly Project[];
  /** Whether the command line names files. */
  readonly named: boolean;
}

const { env } = process;
export const isNightly = (): boolean => env.QUORUM_NIGHTLY === '1';

function inPath(...programs: string[]): () => Promise<boolean> {
  return async () => (await Promise.all(programs.map(findProgram))).every(Boolean);
}

async function hasCluster(): Promise<boolean> {
  const possible = await possibleProvider('local');
  return 'kind' in possible && (possible.kind === 'local' || canProvide('kind', 'kubectl', 'helm'));
}

/** Lists every accepted reason for a skip. A skip is reported under the first missing prerequisite that covers it. */
export function needsOf({ projects, named }: Selection): Need[] {
  return [
    {
      name: 'the release tier (npm run test:release, or QUORUM_NIGHTLY=1)',
      present: isNightly,
      titles: /QUORUM_NIGHTLY|\(nightly\b/,
      blocks: named ? [] : LONG_FILES,
    },
    {
      name: 'real GoQuorum (GOQUORUM_BIN, its geth in PATH, or the official image)',
      present: () => Boolean(env.GOQUORUM_BIN),
      titles: /GOQUORUM_BIN/,
    },
    {
      name: "GoQuorum's source tree, for its permission contracts (GOQUORUM_SOURCE)",
      present: () => goQuorumSource() !== undefined,
      titles: /GOQUORUM_SOURCE/,
    },
    { name: 'real Tessera (TESSERA_BIN)', present: () => Boolean(env.TESSERA_BIN), titles: /TESSERA_BIN/ },
    { name: 'the H2 database (H2_JAR)', present: () => Boolean(env.H2_JAR), titles: /H2_JAR/ },
    {
      name: 'HashiCorp Vault (the release tier builds it)',
      present: () => isNightly() || existsSync(programPath('vault')),
      titles: /out of a vault|vault-isolated|a vault that refuses/,
    },
    {
      name: 'a run of all scenarios',
      present: () => (isNightly() && !named) || !projects.includes('e2e'),
      titles: /are granted to no more than is used/,
    },
    {
      name: 'a cluster (root on Linux, or Docker with kind, kubectl and helm)',
      present: () => !projects.includes('e2e') || hasCluster(),
      blocks: ['e2e'],
    },
    {
      name: 'kind (Docker, with kind, kubectl and helm)',
      present: async () => (await kindObstacle()) === undefined && canProvide('kind', 'kubectl', 'helm'),
      titles: /the quick start on kind/,
    },
    {
      name: 'a local cluster (root on Linux, and not QUORUM_E2E_PROVIDER=kind)',
      present: () => localObstacle() === undefined && env.QUORUM_E2E_PROVIDER !== 'kind',
      files: ['e2e/scenarios/'],
    },
    {
      name: 'root with permission to mount',
      present: () => process.getuid?.() === 0 && spawnSync('unshare', ['--mount', 'true']).status === 0,
      files: [
        'e2e/src/checklist/processes.integration.test.ts',
        'tools/src/cluster/local/namespaces.integration.test.ts',
        'e2e/src/goquorum/faults.integration.test.ts',
        'operator/src/controllers/hsm-signer/build/postgres.integration.test.ts',
        'signer-sidecar/src/features/backup/restore-test.integration.test.ts',
        'signer-sidecar/src/server/evidence/evidence.integration.test.ts',
      ],
    },
    {
      name: 'Linux on x86-64',
      present: () => process.platform === 'linux' && process.arch === 'x64',
      files: [
        'tools/src/cluster/local/paused-copy.integration.test.ts',
        'e2e/src/docs/treasury.integration.test.ts',
        'e2e/src/goquorum/faults.integration.test.ts',
        'operator/src/domain/workload/pod-template/hardened-command.integration.test.ts',
        'signer-sidecar/src/adapters/sealing/kdf.integration.test.ts',
      ],
    },
    { name: 'a memory cgroup (root on Linux)', present: canLimitMemory, titles: /memory cgroup/ },
    { name: 'etcd', apt: 'etcd-server', present: inPath('etcd'), blocks: ['api'] },
    {
      name: 'kube-apiserver and kubectl (from micromamba or Go)',
      present: () => canProvide('kube-apiserver', 'kubectl'),
      blocks: ['api'],
    },
    {
      name: 'SoftHSM',
      apt: 'softhsm2',
      present: () => existsSync(SOFTHSM_MODULE),
      titles: /SoftHSM/,
      blocks: [
        'integration',
        'operator/src/controllers/hsm-signer/hsm-signer.api.test.ts',
        'e2e/src/identity/unattended.api.test.ts',
      ],
    },
    {
      name: 'OpenSSL',
      apt: 'openssl',
      present: inPath('openssl'),
      blocks: ['integration', 'common/src/kube/client.api.test.ts'],
    },
    {
      name: 'Postgres',
      apt: 'postgresql',
      present: () => postgresBinaries() !== undefined,
      titles: /Postgres/,
      files: [
        'e2e/src/checklist/tessera.integration.test.ts',
        'e2e/src/signer/big-run.integration.test.ts',
        'e2e/src/signer/crash.integration.test.ts',
        'operator/src/controllers/hsm-signer/build/postgres.integration.test.ts',
        'signer-sidecar/src/programs/load-database.integration.test.ts',
        'signer-sidecar/src/features/backup/load-tessera.integration.test.ts',
        'signer-sidecar/src/features/users/canary.integration.test.ts',
        'signer-sidecar/src/server/gateway/drain.integration.test.ts',
        'signer-sidecar/src/server/gateway/process.integration.test.ts',
        'signer-sidecar/src/features/transfers/transfers.integration.test.ts',
      ],
      blocks: [
        'signer-sidecar/src/features/audit/verify-stored.integration.test.ts',
        'signer-sidecar/src/features/users/credentials.integration.test.ts',
        'signer-sidecar/src/features/users/repeated-password.integration.test.ts',
        'signer-sidecar/src/adapters/store/managed.integration.test.ts',
        'signer-sidecar/src/adapters/store/postgres-client.integration.test.ts',
        'signer-sidecar/src/adapters/store/postgres.integration.test.ts',
        'signer-sidecar/src/features/unsealing/without-database.integration.test.ts',
      ],
    },
    { name: 'Chromium', apt: 'chromium', notQuick: true, present: inPath('chromium'), titles: /in Chromium/ },
    { name: 'PgBouncer', apt: 'pgbouncer', present: hasPgBouncer, titles: /PgBouncer/ },
    { name: 'HAProxy', apt: 'haproxy', present: () => existsSync('/usr/sbin/haproxy'), titles: /HAProxy/ },
    { name: 'nginx', apt: 'nginx', present: () => existsSync('/usr/sbin/nginx'), titles: /\bnginx\b/ },
    {
      name: 'nss_wrapper',
      apt: 'libnss-wrapper',
      present: () => globSync('/usr/lib/*/libnss_wrapper.so').length > 0,
      files: ['operator/src/controllers/hsm-signer/build/postgres.integration.test.ts'],
    },
    { name: 'docker-registry', apt: 'docker-registry', present: inPath('docker-registry'), titles: /docker-registry/ },
    { name: 'htpasswd', apt: 'apache2-utils', present: inPath('htpasswd'), titles: /docker-registry/ },
    { name: 'podman', apt: 'podman', present: inPath('podman'), titles: /docker-registry/ },
    { name: 'mmdebstrap', apt: 'mmdebstrap', present: inPath('mmdebstrap'), titles: /docker-registry/ },
    { name: 'root, for podman', present: () => process.getuid?.() === 0, titles: /docker-registry/ },
    { name: 'pkcs11-tool', apt: 'opensc', present: inPath('pkcs11-tool'), titles: /pkcs11-tool/ },
    { name: 'the p11-kit server', apt: 'p11-kit', present: hasP11KitServer, titles: /p11-kit/ },
    {
      name: 'the p11-kit client',
      apt: 'p11-kit-modules',
      present: () => findP11KitClient() !== undefined,
      titles: /p11-kit/,
    },
    { name: 'Lua 5.1', apt: 'lua5.1', present: () => findLua() !== undefined, titles: /\bLua\b/ },
    { name: 'Prometheus', apt: 'prometheus', present: inPath('promtool'), titles: /promtool|Prometheus/ },
    { name: 'BusyBox', apt: 'busybox-static', present: inPath('busybox'), titles: /BusyBox/ },
    { name: 'catatonit', apt: 'catatonit', present: inPath('catatonit'), titles: /catatonit/ },
    { name: 'strace', apt: 'strace', present: inPath('strace'), titles: /\bstrace\b/ },
    { name: 'curl', apt: 'curl', present: inPath('curl'), titles: /\bcurl\b/ },
    { name: 'jq', apt: 'jq', notQuick: true, present: inPath('jq'), titles: /\bjq\b/ },
    { name: 'ip', apt: 'iproute2', present: inPath('ip'), titles: /catatonit/ },
    { name: 'gcc', apt: 'gcc', present: inPath('gcc'), titles: /\bgcc\b/, files: ['e2e/fixtures/remote-hsm/'] },
    {
      name: 'helm (from PATH, micromamba or Go)',
      present: () => canProvide('helm'),
      titles: /with helm|OpenTelemetry Collector/,
    },
    { name: 'SeaweedFS (from micromamba)', present: () => canProvide('weed'), titles: /SeaweedFS/ },
    {
      name: 'Prometheus with Kubernetes discovery (from micromamba)',
      present: () => canProvide('prometheus'),
      files: ['e2e/scenarios/dashboards.e2e.test.ts'],
    },
    {
      name: "Traefik (from micromamba) and the Gateway API's CRDs (from Go)",
      present: async () => (await canProvide('traefik')) && hasGo(),
      files: ['e2e/scenarios/external-clients.e2e.test.ts'],
    },
    { name: 'Go 1.24 or newer', present: hasGo, titles: /\bGo\b|a real cert-manager|the age tool|versitygw/ },
    {
      name: 'a JDK',
      present: inPath('java', 'javac', 'jcmd', 'keytool'),
      titles: /keytool|the options of the JVM/,
    },
    { name: 'Maven and a JDK', present: inPath('mvn', 'jar'), titles: /real Keycloak|\bweb3j\b/ },
    {
      name: 'Python 3.10 or newer with venv',
      present: () =>
        spawnSync('python3', ['-c', 'import ensurepip, sys; assert sys.version_info >= (3, 10)']).status === 0,
      titles: /\bweb3\.py\b|Python receiver/,
    },
    { name: 'cargo', present: inPath('cargo'), titles: /\bcargo\b/ },
    { name: 'sysdig', present: inPath('sysdig'), titles: /sysdig/ },
  ];
}
