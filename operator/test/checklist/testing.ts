import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { Evidence, GatewayEvidence, ListenerEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type {
  BackupObservation,
  NodeObservation,
  Observations,
  OrganizationObservation,
  PodAccessObservation,
  PodObservation,
  SignerObservation,
  TesseraObservation,
  TesseraPodObservation,
} from '../../src/controllers/checklist/observations.ts';
import type { Reading } from '../../src/domain/backup/destination-checks.ts';
import { jvmOptions } from '../../src/domain/tessera/jvm-options.ts';
import { attributes } from '../hsm-signer/fixtures.ts';
import { demoConsortium, hsmSigner, identities, organizations, quorumNode } from '../quorum-node/testing.ts';
import { tesseraNode } from '../tessera-node/testing.ts';

/** The current time in all checklist tests, and the time of every observation. */
export const NOW = new Date('2026-06-01T12:00:00Z');
const at = <T>(value: T): Reading<T> => ({ at: NOW, value });

const SHA = 'a'.repeat(64);
const DIGEST = `sha256:${'b'.repeat(64)}`;
export const IMAGE = `registry.example/goquorum:24.4.1@${DIGEST}`;
const document = { url: 'https://docs.example/x', sha256: SHA, by: 'Board', date: '2026-01-01', expires: '2027-01-01' };
const attest = (control: string, subject = '') => ({
  control,
  subject,
  by: 'Auditor',
  url: 'https://docs.example/y',
  sha256: SHA,
  date: '2026-01-01',
  expires: '2027-01-01',
});

const limits = { requestsPerSecond: 200, burst: 400, concurrency: 256, maxBodyBytes: 5_242_880, maxBatch: 100 };

const listener = (name: string, port: number, mutual: boolean): ListenerEvidence => {
  const accepted = {
    outcome: 'accepted',
    protocol: 'TLSv1.3',
    notAfter: '2026-07-01T00:00:00Z',
    trusted: true,
  } as const;
  return {
    time: NOW.toISOString(),
    name,
    port,
    mutual,
    withoutCertificate: mutual ? { outcome: 'refused', error: 'alert' } : accepted,
    ...(mutual ? { withCertificate: accepted } : {}),
    oldProtocol: { outcome: 'refused', error: 'alert' },
    plaintext: 'refused',
  };
};

/** A listener that trusts a CA other than the pod's own. */
const foreignListener = (name: string, port: number): ListenerEvidence => ({
  ...listener(name, port, true),
  foreign: true,
  withCertificate: {
    outcome: 'refused',
    error: 'closed without an answer',
    server: { protocol: 'TLSv1.3', notAfter: '2026-07-01T00:00:00Z', trusted: true },
  },
});

const ids = (id: number) => ({ real: id, effective: id, saved: id, filesystem: id });

function process(container: string, uid: number, command: string[]): Evidence['processes'][number] {
  const none = '0000000000000000';
  return {
    container,
    pid: 10,
    command,
    uid: ids(uid),
    gid: ids(uid),
    groups: [],
    capabilities: { inheritable: none, permitted: none, effective: none, bounding: none, ambient: none },
    noNewPrivileges: true,
    seccomp: 'filter',
    coreLimit: { soft: 0, hard: 0 },
    coredumpFilter: '00000000',
    readOnlyRoot: true,
    access: { memory: 'refused', environment: 'refused', root: 'refused' },
  };
}

const refused = (what: string) => ({ what, status: 403, code: -32001 });
const test = (shown: string) => ({ ok: true, shown });

const gatewayEvidence: GatewayEvidence = {
  time: NOW.toISOString(),
  withoutToken: { what: 'call without token', status: 401, code: -32001 },
  foreignToken: { what: 'token of a stranger', status: 401 },
  wrongScope: refused('method without scope'),
  neverExposed: [refused('admin_peers'), refused('debug_traceTransaction')],
  listedOrigin: {
    what: 'listed origin',
    status: 204,
    origin: 'https://app.example',
    allowedOrigin: 'https://app.example',
  },
  unlistedOrigin: { what: 'unlisted origin', status: 403, origin: 'https://checklist.invalid' },
  accounts: [],
  modules: ['eth', 'istanbul', 'net'],
  chainConfiguration: { chainId: 83210, berlinBlock: 0, qbft: { blockperiodseconds: 2, validators: null } },
  token: { label: 'accounts', serial: '0123' },
  serviceToken: { label: 'service', serial: '4567' },
  limits,
  origins: ['https://app.example'],
  selfTests: {
    time: NOW.toISOString(),
    passwords: test('p'),
    userSecrets: test('u'),
    funds: test('f'),
    lowS: test('l'),
  },
};

function nodeEvidence(): Evidence {
  return {
    time: NOW.toISOString(),
    own: { uid: 10003, gid: 10003, readOnlyRoot: true },
    processes: [
      process('geth', 10001, ['geth', '--nodiscover', '--permissioned', '--http', '--http.addr', '127.0.0.1']),
      process('door', 10003, ['node', '/app/main.mjs', 'door']),
    ],
    missing: [],
    others: [],
    listening: [
      { address: '127.0.0.1', port: 8545, uid: 10001 },
      { address: '0.0.0.0', port: 8443, uid: 10003 },
    ],
    listeners: [listener('door', 8443, false), listener('ops', 9443, true)],
    door: structuredClone(gatewayEvidence),
    burst: { time: NOW.toISOString(), sent: 90, refused: 30, othersServed: true },
  };
}

function pod(name: string, kubeNode: string, container: string): PodObservation {
  return {
    name: `${name}-0`,
    uid: `uid-${name}`,
    ready: true,
    kubeNode,
    address: '10.0.0.1',
    qosClass: 'Guaranteed',
    containers: [{ name: container, image: IMAGE, digest: DIGEST, running: true }],
    initContainers: [],
    codeHooks: [],
    hostAccess: [],
    ephemeral: [],
    secrets: [`${name}-config-x`],
    plainKeys: [],
    claims: [`data-${name}-0`],
    serviceAccountToken: false,
    mounts: [{ path: '/keystore', from: 'emptyDir', readOnly: true }],
  };
}

const ingressProbe = (ports: readonly number[]) => ({
  from: 'quorum-outsider-x in quorum-system',
  control: { what: 'API server', target: '10.96.0.1', port: 443, outcome: 'open' as const },
  tries: ports.map((port) => ({ what: `port ${port}`, target: '10.0.0.1', port, outcome: 'filtered' as const })),
});

const metrics = () =>
  new Map([
    ['quorum_node_block', 100],
    ['quorum_node_block_timestamp_seconds', NOW.getTime() / 1000 - 2],
    ['quorum_node_peers', 3],
    ['quorum_node_tessera_up', 1],
    ['quorum_ledger_leader', 1],
    ['quorum_ledger_lag_blocks', 0],
    ['quorum_ledger_block', 100],
    ['quorum_ledger_transactions_total{kind="public"}', 5],
    ['quorum_ledger_account_transactions_total{account="0x1",kind="public"}', 5],
    ['quorum_ledger_contracts_total{kind="public"}', 1],
    ['quorum_ledger_blocks_total{validator="v"}', 100],
    ['quorum_signer_audit_faults', 0],
    ['quorum_signer_audit_verified_timestamp_seconds', NOW.getTime() / 1000],
    ['quorum_signer_database_up', 1],
    ['quorum_signer_nonce_gap{account="0x1"}', 0],
  ]);

const access = (namespace: string, name: string, component: PodAccessObservation['component']) =>
  at<PodAccessObservation[]>([{ namespace, pod: `${name}-0`, component, allowed: [], undeclared: [] }]);
const egress = () => at([{ what: 'API server', target: '10.96.0.1', port: 443, outcome: 'filtered' as const }]);
const volumes = (name: string, kubeNode: string) =>
  at([{ claim: `data-${name}-0`, volume: 'v', regions: [], kubeNodes: [kubeNode] }]);

function status(organization: (typeof organizations)[number]): NodeStatus {
  const others = organizations.filter((one) => one !== organization);
  return {
    time: NOW.toISOString(),
    reachable: true,
    blockNumber: 100,
    blockTime: NOW.getTime() / 1000 - 2,
    peers: 3,
    peerIds: others.map((one) => identities[one].publicKey),
    validators: organizations.map((one) => identities[one].address.toLowerCase()),
    address: identities[organization].address.toLowerCase(),
    enodeId: identities[organization].publicKey,
    clientVersion: 'Geth/v1.10.3-stable(quorum-v24.4.1)/linux-amd64/go1.19',
    genesisHash: '0x01',
    configHash: 'c',
    sealers: Object.fromEntries(organizations.map((one) => [identities[one].address.toLowerCase(), 25])),
    sealersWindow: 100,
    signer: {
      ready: true,
      hsmReady: true,
      loggedIn: true,
      databaseReady: true,
      accounts: [{ name: 'first', address: '0x1', keyId: '01', ready: true }],
      keys: [{ id: '01', address: '0x1', attributes }],
      database: { kind: 'postgres', host: 'db.example', port: 5432, name: 'signer' },
      quorum: null,
      controls: {},
      replication: { time: NOW.toISOString(), connected: 1, following: 1, lagBytes: 0 },
    },
  };
}

function node(organization: (typeof organizations)[number], index: number): NodeObservation {
  const name = `${organization}-validator`;
  const namespace = `demo-${organization}`;
  const first = organization === 'alpha';
  const refs = first
    ? { role: 'Member', tesseraRef: { name: 'alpha-tessera' }, signerRef: { name: 'alpha-signer' } }
    : {};
  return {
    kind: 'QuorumNode',
    namespace,
    name,
    organization,
    declared: quorumNode(
      { organization, image: IMAGE, rpc: { cors: ['https://app.example'] }, ...refs },
      { name, namespace },
    ),
    pod: at(pod(name, `machine-${index}`, 'geth')),
    volumes: volumes(name, `machine-${index}`),
    evidence: at(nodeEvidence()),
    status: at(status(organization)),
    metrics: at(metrics()),
    egress: egress(),
    ingressProbe: at(ingressProbe([8443, 8545, 9443])),
    access: access(namespace, name, 'node'),
    undeclaredAccess: at([]),
  };
}

function tessera(): TesseraObservation {
  const declared = tesseraNode({
    image: IMAGE,
    keys: [{ name: 'first', hsmSealed: { signerRef: { name: 'alpha-signer' } } }],
  });
  Object.assign(declared.spec, { database: { clusterRef: { name: 'payloads', database: 'app', user: 'app' } } });
  return {
    kind: 'TesseraNode',
    namespace: 'demo-alpha',
    name: 'alpha-tessera',
    organization: 'alpha',
    declared,
    pods: [tesseraPod()],
    access: access('demo-alpha', 'alpha-tessera', 'tessera'),
    keys: at([{ name: 'first', publicKey: 'PUBLIC', createdAt: '2026-05-01T00:00:00Z' }]),
    leftKeys: at([]),
    database: at([
      {
        pod: { ...pod('payloads', 'machine-4', 'postgres'), name: 'payloads-1' },
        volumes: [{ claim: 'payloads-1', volume: 'p', regions: [], kubeNodes: ['machine-4'] }],
      },
    ]),
  };
}

function tesseraPod(): TesseraPodObservation {
  return {
    name: 'alpha-tessera-0',
    pod: at(pod('alpha-tessera', 'machine-5', 'tessera')),
    volumes: volumes('alpha-tessera', 'machine-5'),
    evidence: at({
      ...nodeEvidence(),
      processes: [process('tessera', 10002, ['java', ...jvmOptions({}), '-jar', 'tessera.jar'])],
      listening: [
        { address: '0.0.0.0', port: 9000, uid: 10002 },
        { address: '0.0.0.0', port: 9101, uid: 10002 },
      ],
      listeners: [listener('P2P', 9000, true), foreignListener('Q2T', 9101), listener('ops', 9443, true)],
      unixSockets: [{ name: 'ThirdParty', path: '/run/third-party/tessera.sock', answers: true }],
      database: {
        time: NOW.toISOString(),
        plaintext: { outcome: 'refused', error: '28000 no entry' },
        withoutCertificate: { outcome: 'refused', error: '28000 no certificate' },
      },
    }),
    status: at({ reachable: true, version: '24.4.2', publicKeys: ['PUBLIC'] }),
    egress: egress(),
    ingressProbe: at(ingressProbe([9000, 9101])),
  };
}

function signer(gateways: SignerObservation['gateways']): SignerObservation {
  const declared: HsmSigner = hsmSigner({
    module: { image: IMAGE, path: '/opt/vendor/libpkcs11.so' },
    token: { pinSecretRef: { name: 'hsm-pins' } },
  });
  Object.assign(declared.spec, { database: { postgres: { host: 'db.example', podLabels: { app: 'postgres' } } } });
  return {
    kind: 'HsmSigner',
    namespace: 'demo-alpha',
    name: 'alpha-signer',
    organization: 'alpha',
    declared,
    gateways,
    access: access('demo-alpha', 'alpha-signer-postgres', 'database'),
    database: at([
      {
        pod: { ...pod('payloads', 'machine-4', 'postgres'), name: 'payloads-1' },
        volumes: [{ claim: 'payloads-1', volume: 'p', regions: [], kubeNodes: ['machine-4'] }],
      },
    ]),
  };
}

export function backupSpec(organization: string): BackupObservation['spec'] {
  const s3 = { endpoint: 'https://s3.example', bucket: 'backups', region: 'us-east-1' };
  return { recipients: [`age1${organization}`], destination: { s3 } };
}

/** Observations of a consortium in which every control passes or is attested. */
export function passingObservations(): Observations {
  const subjects = [
    'host.patched',
    'client.patched',
    'tessera.allowlist-mfa',
    'consortium.privacy',
    'hsm.redundancy',
    'logs.alerts',
    'logs.centralized',
  ];
  const consortium = demoConsortium({
    organizations: organizations.map((name) => ({
      name,
      jurisdictions: ['eu'],
      sla: { availability: '99' },
      privacyPolicy: 'https://docs.example/privacy',
    })),
    documents: Object.fromEntries(
      ['joining', 'governance', 'intellectualProperty', 'liability', 'memberships', 'activities'].map((one) => [
        one,
        document,
      ]),
    ),
    attestations: subjects.map((control) => attest(control)),
  });
  const nodes = organizations.map(node);
  const second = { ...nodes[0]!, name: 'alpha-second', evidence: at(nodeEvidence()) };
  const newest = {
    name: 'nightly-20260601020000',
    time: '2026-06-01T02:00:00Z',
    verified: true,
    contents: ['NodeKeys', 'TesseraKeys', 'AuditLog', 'SignerToken', 'SignerDatabase'],
  };
  const backup = { name: 'nightly', store: at({ newest, damaged: [] }) };
  const kubeNodes = [1, 2, 3, 4, 5, 0].map((index) => ({
    name: `machine-${index}`,
    region: 'eu',
    zone: `zone-${index}`,
  }));
  const ready = kubeNodes.map(({ name }) => ({ name: `watcher-${name}`, kubeNode: name, ready: true }));
  return {
    now: NOW,
    consortium: { kind: 'Consortium', namespace: '', name: 'demo', declared: consortium },
    organizations: consortium.spec.organizations.map(
      (declared): OrganizationObservation => ({
        kind: 'Organization',
        namespace: `demo-${declared.name}`,
        name: declared.name,
        organization: declared.name,
        declared,
        cas: [`ca-of-${declared.name}`],
        backups: at([{ ...structuredClone(backup), spec: backupSpec(declared.name) }]),
        keyAccess: at([]),
      }),
    ),
    nodes,
    leaving: [],
    tesseras: [tessera()],
    signers: [signer([nodes[0]!, second])],
    cluster: {
      kubeNodes: at(kubeNodes),
      remoteManagement: at([{ what: 'exec in demo-alpha', refused: true, answer: 'refused by admission' }]),
      sensors: at(ready),
      collectors: at(structuredClone(ready)),
      alerts: at(['QuorumChainStalled', 'QuorumProposerMissesTurns', 'QuorumValidatorSetDiffers']),
    },
  };
}
