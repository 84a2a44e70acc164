import type { Observations } from '../../src/controllers/checklist/observations.ts';
import { passingObservations } from './testing.ts';

/** Changes that several cases start from, in the notation of `FAULTS`. */
export const SETUPS = {
  softHsm: 'signers.0.declared.spec.module.path | "/usr/lib/softhsm/libsofthsm2.so"',
  onClaim: 'organizations.0.backups.0.spec.destination | {"volume":{"claimName":"backups"}}',
  vaultKey:
    'tesseras.0.declared.spec.keys | + {"name":"k","vault":{"hashicorp":{"url":"https://10.9.9.9:8200","secretEngine":"e","secretName":"s"}}}',
  bravoTessera: `tesseras | + @tesseras.0
& tesseras.1.organization | "bravo"`,
  bravoSigner: `signers | + @signers.0
& signers.1.organization | "bravo"
& signers.1.namespace | "demo-bravo"
& signers.1.declared.spec.organization | "bravo"
& signers.1.gateways.*.evidence.door.token.serial | "b1"
& signers.1.gateways.*.evidence.door.serviceToken.serial | "b2"
& signers.1.gateways.*.status.signer.accounts.0.address | "0x2"`,
  oneServer: `signers.0.declared.spec.database.postgres | {"host":"db.data.svc","port":5432,"name":"alpha","user":"alpha","certificate":{}}
& signers.1.declared.spec.database.postgres | {"host":"db.data.svc.cluster.local","port":5432,"name":"bravo","user":"bravo","certificate":{}}`,
  oneIssuer: 'signers.*.declared.spec.issuers | [{"issuer":"https://login.example","audience":"quorum"}]',
} as const;

/**
 * Faults to inject into the passing observations of testing.ts, one per line:
 * control | pattern of the expected reason | path to change | new value.
 * `*` matches every element, `+` appends to a list, and `absent` deletes. A space in the path is followed by a metric
 * series. `@path` is a copy of another value. A line that begins with `&` adds a change to the fault above it.
 */
const FAULTS = `
consortium.bft | different genesis | nodes.1.status.genesisHash | "0x02"
consortium.bft | consensus settings | nodes.1.evidence.door.chainConfiguration.qbft.blockperiodseconds | 5
consortium.bft | different validators | nodes.1.status.validators | ["0x1","0x2","0x3","0x4"]
consortium.bft | one zone | cluster.kubeNodes.*.zone | "z"
consortium.bft | one zone | cluster.kubeNodes.*.zone | absent
consortium.bft | Kubernetes nodes | cluster.kubeNodes | absent
consortium.bft | istanbul_getValidators | nodes.0.status.validators | absent
consortium.bft | reports.*configuration | nodes.2.status.reachable | false
consortium.bft | faulty | nodes.*.status.validators | ["0x1","0x2","0x3"]
consortium.bft | one organization | nodes.*.status.validators | ["0x1","0x2","0x3","0x4"]
consortium.bft | one.* node | nodes.*.pod.kubeNode | "machine-1"
consortium.sla | service level | organizations.0.declared.sla | absent
consortium.sla | seal less | nodes.*.status.sealers | {}
consortium.sla | no blocks | nodes.*.status.blockTime | 1780000000
consortium.sla | address | nodes.0.status.address | absent
consortium.sla | 0.999 % is too low | organizations.0.declared.sla.availability | "0.999"
consortium.geography | no jurisdiction | organizations.0.declared.jurisdictions | []
consortium.geography | outside.*jurisdiction | cluster.kubeNodes.*.region | "us"
consortium.geography | region.*known | cluster.kubeNodes.*.region | absent
consortium.geography | outside.*jurisdiction | tesseras.0.database.0.volumes.0.regions | ["us"]
consortium.geography | no pod.*database | tesseras.0.database | []
consortium.geography | no attestation.*db.example.*payloads.* eu | tesseras.0.declared.spec.database | {"postgres":{"host":"db.example"}}
consortium.geography | QuorumBackup nightly in us-east-1 | organizations.0.backups.0.spec.destination.s3.endpoint | "https://s3.amazonaws.com"
consortium.documents | not declared | consortium.declared.spec.documents.governance | absent
consortium.documents | expired.*2026-05-31 | consortium.declared.spec.documents.liability.expires | "2026-05-31"
consortium.documents | not attested | consortium.declared.spec.documents.joining.by | absent
consortium.members-known | no other | nodes.0.status.peerIds | []
consortium.members-known | peer.*member | nodes.0.status.peerIds | + "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
consortium.privacy | declares.*policy | organizations.0.declared.privacyPolicy | absent
consortium.privacy | no attestation | consortium.declared.spec.attestations | []
consortium.privacy | not valid | consortium.declared.spec.attestations.*.expires | "2026-05-31"
host.hardened | as root | nodes.0.evidence.processes.0.uid.effective | 0
host.hardened | capabilities.*effective | nodes.0.evidence.processes.0.capabilities.effective | "0000000000000400"
host.hardened | no seccomp | nodes.0.evidence.processes.0.seccomp | "disabled"
host.hardened | privileges | nodes.0.evidence.processes.1.noNewPrivileges | absent
host.hardened | write.*root | nodes.0.evidence.processes.0.readOnlyRoot | false
host.hardened | account token | nodes.0.pod.serviceAccountToken | true
host.hardened | no process.*geth | nodes.0.evidence.missing | + "geth"
host.hardened | debug container | nodes.0.pod.ephemeral | + "debugger"
host.hardened | unexpected | nodes.0.evidence.others | + {"pid":9,"uid":0,"program":"/bin/sh"}
host.hardened | undeclared container | nodes.0.pod.containers | + {"name":"injected","image":"x","running":true}
host.hardened | init container agent, LD_PRELOAD in container geth | nodes.0.pod.initContainers | + "agent"
& nodes.0.pod.codeHooks | + {"container":"geth","setting":"LD_PRELOAD"}
host.hardened | hostNetwork | nodes.0.pod.hostAccess | + "hostNetwork"
host.no-remote-management | refuse.*exec | cluster.remoteManagement.0.refused | false
host.no-remote-management | debug container | tesseras.0.pods.0.pod.ephemeral | + "debugger"
host.no-remote-management | emergency.*demo-alpha | cluster.emergencies | [{"namespace":"demo-alpha","by":"alice","reason":"incident 4711","until":"2026-06-01T13:00:00Z"}]
tessera.no-root | emergency | cluster.emergencies | [{"namespace":"demo-alpha","by":"alice","reason":"incident 4711","until":"2026-06-01T13:00:00Z"}]
host.no-remote-management | no namespace | cluster.remoteManagement | []
host.hids | no .*sensor | cluster.sensors | []
host.hids | not ready | cluster.sensors.*.ready | false
host.rpc-firewall | demo-alpha/emergency | nodes.0.access.0.undeclared | + {"direction":"Ingress","peer":{"kind":"any"},"policy":"emergency"}
host.rpc-firewall | demo-alpha/emergency | signers.0.access.0.undeclared | + {"direction":"Ingress","peer":{"kind":"any"},"policy":"emergency"}
host.rpc-firewall | no NetworkPolicy | nodes.0.access.0.undeclared | + {"direction":"Egress","peer":{"kind":"any"}}
host.rpc-firewall | NetworkPolicies.*observed | nodes.0.access | absent
host.rpc-firewall | beyond loopback | nodes.0.evidence.listening.0.address | "0.0.0.0"
host.rpc-firewall | undeclared port | nodes.0.evidence.listening | + {"address":"::","port":4444,"uid":1}
host.rpc-firewall | reaches.*8443 | nodes.0.ingressProbe.tries.0.outcome | "open"
host.rpc-firewall | allowed pod | nodes.1.egress | + {"what":"gateway of alpha-validator","target":"10.0.0.1","port":8443,"outcome":"filtered","listed":true}
host.rpc-firewall | no network | nodes.0.ingressProbe.control.outcome | "filtered"
host.patched | newer release | nodes.0.status.clientVersion | "Geth/v1.10.3(quorum-v24.4.0)"
host.patched | know.*version | nodes.0.status.clientVersion | "anvil/v1"
host.patched | digest | nodes.0.pod.containers.0.digest | absent
host.isolation | share | tesseras.0.pods.0.pod.kubeNode | "machine-0"
host.isolation | share | tesseras.0.database.0.pod.kubeNode | "machine-0"
host.isolation | share | tesseras.0.database.0.pod.kubeNode | "machine-5"
host.isolation | no pod.*database | tesseras.0.database.0.pod.kubeNode | absent
host.isolation | no attestation.*db.example.*hosts | tesseras.0.declared.spec.database | {"postgres":{"host":"db.example"}}
host.isolation | exist | tesseras | []
host.isolation | embedded | tesseras.0.declared.spec.database.embedded | {}
host.dos | burst.*refused | nodes.0.evidence.burst.refused | 0
host.dos | other clients | nodes.0.evidence.burst.othersServed | false
host.dos | tested yet | nodes.0.evidence.burst | absent
host.dos | test.*older | nodes.0.evidence.burst.time | "2026-06-01T11:00:00Z"
host.dos | other limits | nodes.0.evidence.door.limits.burst | 1
host.dos | Guaranteed | nodes.0.pod.qosClass | "Burstable"
host.dos | 100000 requests | nodes.0.declared.spec.rpc.limits.requestsPerSecond | 100000
& nodes.0.evidence.door.limits.requestsPerSecond | 100000
host.dos | eth_call | nodes.0.evidence.processes.0.command | ["geth","--rpc.gascap","0","--vm.calltimeout=0"]
host.dos | burst.*refused | signers.0.declared.spec.placement | "Deployment"
& signers.0.gateways.1.evidence.burst.refused | 0
client.tls | without TLS | nodes.0.evidence.listeners.0.plaintext | "answered"
client.tls | older.* 1.2 | nodes.0.evidence.listeners.0.oldProtocol | {"outcome":"accepted","protocol":"TLSv1.3","notAfter":"2026-07-01T00:00:00Z","trusted":true}
client.tls | CA.*organization | nodes.0.evidence.listeners.0.withoutCertificate.trusted | false
client.tls | expires within | nodes.0.evidence.listeners.0.withoutCertificate.notAfter | "2026-06-02T00:00:00Z"
client.tls | without.*certificate | nodes.0.evidence.listeners.1.withoutCertificate | {"outcome":"accepted","protocol":"TLSv1.3","notAfter":"2026-07-01T00:00:00Z","trusted":true}
client.authorization | issuer old | nodes.0.undeclaredAccess | + "issuer old"
client.authorization | issuers.*observed | nodes.0.undeclaredAccess | absent
client.authorization | untrusted signature | nodes.0.evidence.door.foreignToken.status | 200
client.authorization | another organization | nodes.*.declared.spec.rpc.issuers | [{"issuer":"i","audience":"quorum"}]
client.authorization | without.*token | nodes.0.evidence.door.withoutToken.status | 200
client.authorization | scope | nodes.0.evidence.door.wrongScope | {"what":"x","status":200}
client.authorization | scope | nodes.0.evidence.door.wrongScope | {"what":"x","status":200,"code":-32602}
client.authorization | debug_traceTransaction | nodes.0.evidence.door.neverExposed.1 | {"what":"debug_traceTransaction","status":200,"code":-32602}
client.authorization | admin_peers | nodes.0.evidence.door.neverExposed.0 | {"what":"admin_peers","status":200}
client.patched | newer release | nodes.0.status.clientVersion | "Geth/v1.10.3(quorum-v23.4.0)"
client.no-unlocked-accounts | local accounts | nodes.0.evidence.door.accounts | ["0x1"]
client.no-unlocked-accounts | --unlock | nodes.0.evidence.processes.0.command | + "--unlock=0"
client.no-unlocked-accounts | personal module | nodes.0.evidence.door.modules | + "personal"
client.no-unlocked-accounts | keystore.*writable | nodes.0.pod.mounts.0.readOnly | false
client.cors | unlisted.*origin | nodes.0.evidence.door.unlistedOrigin.allowedOrigin | "*"
client.cors | differ.*spec.rpc.cors | nodes.0.evidence.door.origins | + "https://evil.example"
client.discovery | peer.*member | nodes.0.status.peerIds | + "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
client.discovery | discovery | nodes.0.evidence.processes.0.command | ["geth"]
client.discovery | unlisted | nodes.0.evidence.processes.0.command | ["geth","--nodiscover"]
client.discovery | unlisted | nodes.0.evidence.processes.0.command | + "--permissioned=false"
client.no-raft | --raft | nodes.0.evidence.processes.0.command | + "--raft"
client.no-raft | report.*validators | nodes.0.status.validators | absent
client.metrics | too old | nodes.0.metrics quorum_node_block_timestamp_seconds | 1
client.metrics | report.*head | nodes.0.metrics quorum_node_block | absent
user.passwords | self-test.*failed | signers.0.gateways.0.evidence.door.selfTests.passwords.ok | false
user.passwords | older than | signers.0.gateways.0.evidence.door.selfTests.time | "2026-06-01T11:44:00Z"
user.key-backup | holds NodeKeys | organizations.0.backups.0.store.newest.contents | ["TesseraKeys"]
user.key-backup | holds NodeKeys | organizations.0.backups.0.store.newest | absent
user.key-backup | damaged | organizations.0.backups.0.store.damaged | + "nightly-20260602020000"
user.key-backup | QuorumBackup nightly.*yet | organizations.0.backups.0.store | absent
user.key-backup | no QuorumBackup | organizations.0.backups | []
user.key-backup | older than | organizations.0.backups.0.store.newest.time | "2026-05-01T00:00:00Z"
user.key-backup | restore test | organizations.0.backups.0.store.newest.verified | false
user.key-backup | holds SignerToken | organizations.0.backups.0.store.newest.contents | ["NodeKeys"]
user.key-backup | holds SignerDatabase | organizations.0.backups.0.store.newest.contents | ["NodeKeys","SignerToken"]
& consortium.declared.spec.attestations | []
user.key-backup | no attestation.*HSM | consortium.declared.spec.attestations | []
user.key-backup | predates QuorumNode alpha-validator | nodes.0.declared.metadata.creationTimestamp | "2026-06-01T03:00:00Z"
logs.centralized | no .*collector | cluster.collectors | []
logs.centralized | attestation.*log store | consortium.declared.spec.attestations | []
logs.centralized | verbosity 0 | nodes.0.evidence.processes.0.command | ["geth","--verbosity","0"]
logs.accounts | observes | nodes.*.metrics quorum_ledger_leader | 0
logs.accounts | no result | nodes.0.metrics quorum_ledger_account_transactions_total{account="0x1",kind="public"} | absent
logs.nodes | no result | nodes.1.metrics quorum_node_block | absent
logs.rates | no result | nodes.0.metrics quorum_ledger_transactions_total{kind="public"} | absent
logs.contracts | is behind | nodes.0.metrics quorum_ledger_lag_blocks | 1000
logs.connections | index is off | signers.0.declared.spec.ledger | {"enabled":false}
logs.connections | no result | nodes.0.metrics quorum_node_peers | absent
logs.contracts | no block | nodes.0.metrics quorum_ledger_block | absent
logs.consensus | no result | nodes.0.metrics quorum_ledger_blocks_total{validator="v"} | absent
logs.backup | every pod | signers.0.gateways.1.metrics | absent
logs.backup | was changed | signers.0.gateways.0.metrics quorum_signer_audit_faults | 1
logs.backup | verified.*yet | signers.0.gateways.*.metrics quorum_signer_audit_verified_timestamp_seconds | absent
logs.backup | holds AuditLog | organizations.0.backups.0.store.newest.contents | ["NodeKeys"]
logs.backup | predates HsmSigner | signers.0.declared.metadata.creationTimestamp | "2026-06-01T03:00:00Z"
logs.alerts | QuorumChainStalled | cluster.alerts | []
logs.alerts | no attestation.*Prometheus | consortium.declared.spec.attestations | []
tessera.segment | demo-alpha/emergency | tesseras.0.access.0.undeclared | + {"direction":"Ingress","peer":{"kind":"any"},"policy":"emergency"}
tessera.segment | every address | tesseras.0.access.0.allowed | + {"direction":"Ingress","peer":{"kind":"addresses","cidr":"0.0.0.0/0","except":[]},"policy":"alpha-tessera"}
tessera.segment | reaches.*9000 | tesseras.0.pods.0.ingressProbe.tries.0.outcome | "open"
tessera.segment | undeclared port | tesseras.0.pods.0.evidence.listening.1.port | 9999
tessera.mtls | without.*certificate | tesseras.0.pods.0.evidence.listeners.0.withoutCertificate | {"outcome":"accepted","protocol":"TLSv1.3","notAfter":"2026-07-01T00:00:00Z","trusted":true}
tessera.mtls | Q2T.*another CA | tesseras.0.pods.0.evidence.listeners.1.withCertificate | {"outcome":"accepted","protocol":"TLSv1.3","notAfter":"2026-07-01T00:00:00Z","trusted":true}
tessera.mtls | Q2T.*handshake | tesseras.0.pods.0.evidence.listeners.1.withCertificate | {"outcome":"refused","error":"closed"}
tessera.mtls | certificate.*Q2T.*CA | tesseras.0.pods.0.evidence.listeners.1.withCertificate.server.trusted | false
tessera.mtls | no node.* can connect to | nodes.0.metrics quorum_node_tessera_up | 0
tessera.mtls | reported yet | nodes.0.metrics quorum_node_tessera_up | absent
tessera.mtls | database.*without.*certificate | tesseras.0.pods.0.evidence.database.withoutCertificate | {"outcome":"asksPassword"}
tessera.mtls | database.*tested yet | tesseras.0.pods.0.evidence.database | absent
tessera.mtls | database.*answered | tesseras.0.pods.0.evidence.database.withoutCertificate | {"outcome":"unreachable","error":"closed"}
tessera.mtls | last tested | tesseras.0.pods.0.evidence.database.time | "2026-06-01T11:00:00Z"
tessera.mtls | test.*Q2T | tesseras.0.pods.0.evidence.listeners.1.name | "other"
tessera.mtls | tested.*TLS | tesseras.0.pods.0.evidence.listening | + {"address":"0.0.0.0","port":9080,"uid":10002}
tessera.mtls | ThirdParty.*answer | tesseras.0.pods.0.evidence.unixSockets.0.answers | false
tessera.mtls | socket.*ThirdParty | tesseras.0.pods.0.evidence.unixSockets | []
tessera.mtls | no attestation.*vault of key k | ${SETUPS.vaultKey}
tessera.keys | plain Secret | tesseras.0.declared.spec.keys | [{"name":"k","secretRef":{"name":"s"}}]
tessera.keys | pod.*plain Secret | tesseras.0.pods.0.pod.plainKeys | ["alpha-tessera-key"]
tessera.keys | Secret.*unencrypted | tesseras.0.leftKeys | ["Secret alpha-tessera-key"]
tessera.keys | disk | tesseras.0.pods.0.pod.mounts | + {"path":"/run/keys","from":"emptyDir","readOnly":false}
tessera.keys | SoftHSM | ${SETUPS.softHsm}
tessera.key-rotation | older than | tesseras.0.keys.0.createdAt | "2024-01-01T00:00:00Z"
tessera.key-rotation | serve.* first | tesseras.0.pods.0.status.publicKeys | []
tessera.key-rotation | missing | tesseras.0.keys.0.publicKey | absent
tessera.key-rotation | no attestation.*key first | tesseras.0.keys.0.createdAt | absent
tessera.key-backup | holds TesseraKeys | organizations.0.backups.0.store.newest.contents | ["NodeKeys"]
tessera.key-backup | no attestation.*offline storage | ${SETUPS.onClaim}
tessera.key-backup | no attestation.*offline storage | organizations.0.backups.0.spec.destination.s3.endpoint | "https://minio.storage.svc:9000"
tessera.key-backup | no attestation.*offline storage | organizations.0.backups | + @organizations.0.backups.0
& ${SETUPS.onClaim}
& organizations.0.backups.1.store.newest.contents | ["NodeKeys"]
tessera.key-backup | no attestation.*vault key k | ${SETUPS.vaultKey}
tessera.key-backup | no attestation.*HSM | consortium.declared.spec.attestations | []
tessera.key-backup | holds SignerToken | organizations.0.backups.0.store.newest.contents | ["TesseraKeys"]
tessera.key-backup | predates key first | tesseras.0.keys.0.createdAt | "2026-06-01T03:00:00Z"
tessera.vault-isolated | 8200 | ${SETUPS.vaultKey}
& tesseras.0.pods.0.ingressProbe.tries | + {"what":"vault","target":"10.9.9.9","port":8200,"outcome":"open"}
tessera.vault-isolated | did not test | ${SETUPS.vaultKey}
& ${SETUPS.vaultKey.replace('10.9.9.9', 'second.example')}
& tesseras.0.pods.0.ingressProbe.tries | + {"what":"vault","target":"10.9.9.9","port":8200,"outcome":"filtered"}
tessera.single-tenancy | RoleBinding readers | organizations.0.keyAccess | + {"through":"binding","namespace":"demo-alpha","what":"RoleBinding readers","resources":[]}
tessera.single-tenancy | Secrets.*observed | organizations.0.keyAccess | absent
hsm.trust | hsm-pins | organizations.0.keyAccess | + {"through":"pod","namespace":"demo-alpha","what":"pod app uses Secret hsm-pins","resources":["HsmSigner alpha-signer"]}
hsm.trust | Secrets.*observed | organizations.0.keyAccess | absent
tessera.single-tenancy | share vault 10.9.9.9:8200/e/s | ${SETUPS.vaultKey}
& ${SETUPS.bravoTessera}
& tesseras.1.declared.spec.keys.1.vault.hashicorp.secretEngine | "e/"
tessera.single-tenancy | share Tessera key PUBLIC | ${SETUPS.bravoTessera}
tessera.single-tenancy | share node key | nodes.1.status.address | @nodes.0.status.address
tessera.single-tenancy | share account 0x1 | ${SETUPS.bravoSigner}
& signers.1.gateways.*.status.signer.accounts.0.address | "0x1"
tessera.single-tenancy | share a CA | organizations.1.cas | + "ca-of-alpha"
tessera.single-tenancy | share ClusterIssuer all | consortium.declared.spec.issuerRef | {"kind":"ClusterIssuer","name":"all"}
tessera.single-tenancy | share backup recipient age1alpha | organizations.1.backups.0.spec.recipients | + "age1alpha"
tessera.single-tenancy | share bucket role | organizations.*.backups.0.spec.destination.s3.webIdentity | {"roleArn":"arn:aws:iam::1:role/backup"}
tessera.single-tenancy | no attestation.*server db.data.svc:5432 | ${SETUPS.bravoSigner}
& ${SETUPS.oneServer}
tessera.single-tenancy | share database alpha | ${SETUPS.bravoSigner}
& ${SETUPS.oneServer}
& signers.1.declared.spec.database.postgres.name | "alpha"
tessera.single-tenancy | share database role alpha | ${SETUPS.bravoSigner}
& ${SETUPS.oneServer}
& signers.1.declared.spec.database.postgres.user | "alpha"
tessera.no-plaintext-connection | without TLS | tesseras.0.pods.0.evidence.database.plaintext | {"outcome":"asksPassword"}
tessera.no-plaintext-connection | arguments | tesseras.0.pods.0.evidence.processes.0.command | + "-Djdbc.password=x"
tessera.no-plaintext-connection | arguments | tesseras.0.pods.0.evidence.processes.0.command | + "--jdbc.password"
tessera.firewall | demo-alpha/emergency | tesseras.0.access.0.undeclared | + {"direction":"Egress","peer":{"kind":"any"},"policy":"emergency"}
tessera.firewall | every address | tesseras.0.access.0.allowed | + {"direction":"Egress","peer":{"kind":"addresses","cidr":"0.0.0.0/0","except":[]},"policy":"alpha-tessera"}
tessera.firewall | every address | tesseras.0.declared.spec.database | {"postgres":{"host":"db.example"}}
tessera.firewall | allowed destinations | tesseras.0.pods.0.egress | + {"what":"P2P of bravo-tessera","target":"10.0.0.9","port":9000,"outcome":"filtered","listed":true}
tessera.firewall | API server | tesseras.0.pods.0.egress.0.outcome | "open"
tessera.firewall | reaches.*9101 | tesseras.0.pods.0.ingressProbe.tries.1.outcome | "open"
tessera.allowlist-mfa | no attestation | consortium.declared.spec.attestations | []
tessera.no-root | as root | tesseras.0.pods.0.evidence.processes.0.uid.real | 0
tessera.no-root | refuse | cluster.remoteManagement.0.refused | false
tessera.no-root | init container agent | tesseras.0.pods.0.pod.initContainers | + "agent"
tessera.logs | no .*collector | cluster.collectors | []
tessera.core-dumps | RLIMIT_CORE | nodes.0.evidence.processes.0.coreLimit.soft | "unlimited"
tessera.core-dumps | coredump_filter | tesseras.0.pods.0.evidence.processes.0.coredumpFilter | "00000033"
tessera.core-dumps | HeapDumpOnOutOfMemoryError unsaid | tesseras.0.pods.0.evidence.processes.0.command | ["java","-jar","tessera.jar"]
tessera.immutable-upgrades | pinned | tesseras.0.pods.0.pod.containers.0.image | "tessera:latest"
tessera.immutable-upgrades | pod spec | nodes.0.pod.containers.0.digest | "sha256:cccc"
tessera.immutable-upgrades | door is not pinned | signers.0.declared.spec.placement | "Deployment"
& signers.0.gateways | @signers.0.gateways
& signers.0.gateways.*.pod.containers | [{"name":"door","image":"sidecar:latest","running":true}]
hsm.keys-in-hsm | not always | signers.0.gateways.0.status.signer.keys.0.attributes.local | false
hsm.keys-in-hsm | attributes | signers.0.gateways.0.status.signer.keys.0.attributes | absent
hsm.keys-in-hsm | exported | signers.0.gateways.0.status.signer.keys.0.attributes.extractable | true
hsm.keys-in-hsm | no longer | signers.0.gateways.0.status.signer.keys.0.address | "0x2"
hsm.keys-in-hsm | no longer | signers.0.gateways.0.status.signer.accounts.0.keyId | "02"
hsm.keys-in-hsm | SoftHSM | ${SETUPS.softHsm}
hsm.keys-in-hsm | SoftHSM | ${SETUPS.softHsm}
& signers.0.gateways.*.status.signer.keys | []
hsm.keys-in-hsm | no attestation.*copies | signers.0.declared.spec.token.exportable | true
hsm.concurrent-account | database | signers.0.gateways.0.metrics quorum_signer_database_up | 0
hsm.concurrent-account | every pod | signers.0.gateways.1.metrics | absent
hsm.concurrent-account | mined | signers.0.gateways.0.metrics quorum_signer_oldest_open_seconds{account="0x1"} | 900
hsm.concurrent-account | HsmSigner second assigns nonces | signers | + @signers.0
& signers.1.name | "second"
& signers.1.declared.spec.database.postgres.host | "other.example"
hsm.any-node | fewer | signers.0.gateways.1.status.signer.ready | false
hsm.user-secrets | run.*self-test | signers.0.gateways.0.evidence.door.selfTests.userSecrets | absent
hsm.token-lookup | report.*token | signers.0.gateways.1.evidence.door.token | absent
hsm.token-lookup | label | signers.0.gateways.1.evidence.door.token.serial | ""
hsm.token-lookup | another token | signers.0.declared.spec.token.serial | "9999"
hsm.token-lookup | another token | signers.0.gateways.1.evidence.door.token.serial | "9999"
hsm.token-lookup | another token | signers.0.gateways.0.evidence.door.token.label | "other"
hsm.funds | self-test.*failed | signers.0.gateways.0.evidence.door.selfTests.funds.ok | false
hsm.low-s | self-test.*failed | signers.0.gateways.0.evidence.door.selfTests.lowS.ok | false
hsm.trust | unknown issuer | signers.0.gateways.0.evidence.door.foreignToken.status | 200
hsm.trust | another organization's tokens | ${SETUPS.bravoSigner}
& ${SETUPS.oneIssuer}
hsm.trust | another organization's tokens | nodes.*.declared.spec.rpc.issuers | [{"issuer":"https://login.example","audience":"quorum"}]
hsm.redundancy | not replicated | signers.0.declared.spec.database | {"provision":{}}
hsm.redundancy | another database | signers.0.declared.spec.database | {"postgres":{"host":"new.example"}}
hsm.redundancy | replica.*behind | signers.0.gateways.0.status.signer.replication.lagBytes | 100000000
hsm.redundancy | no attestation.*the HSM | consortium.declared.spec.attestations | []
hsm.redundancy | predates HsmSigner | signers.0.declared.metadata.creationTimestamp | "2026-06-01T03:00:00Z"
`;

interface Change {
  readonly path: string;
  readonly value: string;
}

export interface Fault {
  readonly id: string;
  readonly pattern: string;
  readonly changes: readonly Change[];
}

/** Parses lines of the form `path | value`. */
export function changesOf(...lines: readonly string[]): Change[] {
  return lines
    .flatMap((line) => line.split('\n& '))
    .map((line) => line.split(' | '))
    .map(([path = '', value = '']) => ({ path, value }));
}

export const injectedFaults: readonly Fault[] = FAULTS.trim()
  .split(/\n(?!&)/)
  .map((entry) => {
    const [id = '', pattern = '', ...rest] = entry.split(' | ');
    return { id, pattern, changes: changesOf(rest.join(' | ')) };
  });

export function observationsWith(changes: readonly Change[]): Observations {
  const observations = structuredClone(passingObservations());
  for (const change of changes) injectFault(observations, change);
  return observations;
}

type Tree = Record<string, unknown>;

/** Injects a fault in place. Paths step through a `Reading` into its value. */
export function injectFault(observations: object, { path, value }: Change): void {
  const [steps = '', series] = path.split(' ');
  const parts = steps.split('.');
  const last = series === undefined ? parts.pop()! : '';
  const parse = (text: string): unknown =>
    text.startsWith('@') ? structuredClone(select(observations, text.slice(1).split('.'))[0]) : JSON.parse(text);
  for (const parent of select(observations, parts)) {
    if (series !== undefined) setSeries(parent as unknown as Map<string, number>, series, value);
    else setField(parent, last, value, parse);
  }
}

function select(root: object, parts: readonly string[]): Tree[] {
  return parts.reduce<Tree[]>((parents, part) => parents.flatMap((one) => children(one, part)), [root as Tree]);
}

function children(parent: Tree, part: string): Tree[] {
  const found = part === '*' ? Object.values(parent) : [parent[part]];
  if (found.length === 0) throw new Error(`${part} matches nothing`);
  return found.map(unwrapped) as Tree[];
}

function unwrapped(value: unknown): unknown {
  return isReading(value) ? value.value : value;
}

function isReading(value: unknown): value is { value: unknown } {
  return typeof value === 'object' && value !== null && (value as { at?: unknown }).at instanceof Date;
}

function setField(parent: Tree, field: string, value: string, parse: (text: string) => unknown): void {
  if (value === 'absent') return void delete parent[field];
  if (value.startsWith('+ ')) return void (unwrapped(parent[field]) as unknown[]).push(parse(value.slice(2)));
  const current = parent[field];
  if (isReading(current)) current.value = parse(value);
  else parent[field] = parse(value);
}

function setSeries(metrics: Map<string, number>, series: string, value: string): void {
  if (value === 'absent') metrics.delete(series);
  else metrics.set(series, Number(value));
}
