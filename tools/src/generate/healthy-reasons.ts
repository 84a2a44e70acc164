/** Reasons that need no action. Each is a row of the runbook index instead of a page. */
export const HEALTHY_REASONS: Readonly<Record<string, string>> = {
  AttestationsCurrent:
    'All entries in `spec.attestations` and `spec.documents` are valid for more than 30 days. Without entries, the condition is absent.',
  AuthorityRotationFinished:
    'A [CA rotation](AuthorityRotating.md) is complete, and backups that contain only the old CA are obsolete. Also reported when a CA certificate was signed again because of a [wrong clock](../certificates.md#wrong-clocks).',
  BackupCurrent:
    'The last backup is at its destination, is on schedule, and passed a restore test. That test uses its own key, so occasionally [restore](../RESTORE.md) with your identity file.',
  BackupLoaded:
    "The named backup was [loaded](../RESTORE.md) into the signer's database. Delete the Secret with the age identity, if you have a copy outside the cluster.",
  BlocksArrive:
    'The chain is producing blocks again after a [halt](../consensus-safety.md#halts). The condition is absent if the chain has never halted.',
  BlocksFinal:
    'The node has had no chain reorganization since it started. The count (`chain_reorg_executes`) does not survive restarts, so retain the events or the metric.',
  CertificatesValid:
    'Every certificate in `status.certificates` is valid; on a Consortium, every CA for more than 90 days. The message also reports a `quorum-operator.io/certificate-life` annotation outside `5m` to `365d`.',
  ChangesConfirmed: 'The administrator quorum is on, and no change waits.',
  ConfigurationMatches:
    'The chain configuration that the node reports matches `config` in the genesis, which the genesis hash does not cover.',
  Connected: 'The node has at least one peer from the member directory, or the directory lists no other node.',
  ContractsEnforced:
    'geth refuses accounts and peers that the [permission contracts](../permissioning.md) do not permit.',
  ControlPassed:
    'A control now passes, is attested or does not apply. If it passed before and is now attested, the operator can no longer verify it. More than ten changes at once give one event on the Consortium.',
  ControlsObserved:
    'The cause of an earlier ControlsUnknown event has ended. Controls that turn out to be violated get a ControlFailed event.',
  ControlsPass:
    'Every [control](../checklist.md) for this object passed within the last minute, is attested, or does not apply.',
  DataAdopted:
    "The data in `spec.adopt` has this network's block 0 and settings. `status.adoption` records the time of the check and the data's last block.",
  DatabaseReachable: 'Tessera can reach its database.',
  DatabaseRunning: "The signer's Postgres accepts connections.",
  DnsAnswers: "The cluster's DNS responds. Each sidecar sends one query every 15 seconds.",
  GatewayExposed:
    'The Service and certificate of an [exposed gateway](../exposure.md) exist, and its pods have the external port. DNS and proxies are not tested.',
  GenesisStored:
    'The genesis has no risky setting, and every hosted organization has it in ConfigMap `<consortium>-genesis`.',
  Hibernated:
    'The Consortium is [hibernated](../consensus-safety.md#hibernation): no pod runs, and keys and volumes are kept. `Ready` is True, because the spec asks for this state.',
  InSet: "The node is in the chain's validator set.",
  JwksFetched:
    'The operator has fetched all [issuer keys](../issuer-keys.md). An event lists the key IDs whenever they change.',
  KeysPresent: 'All keys exist, and the running Tessera has loaded them.',
  NamespaceAdopted:
    'The operator adopted an existing namespace that is labelled for this organization. Its default-deny NetworkPolicies also block unrelated workloads there.',
  NamespaceCreated: "The operator created an organization's namespace. It never deletes it, even with the Consortium.",
  NamespacesPrepared:
    "Every hosted organization's namespace has Pod Security `restricted`, default-deny NetworkPolicies, a quota and the operator's RoleBinding.",
  OnlyManager: 'This is the only Tessera in the consortium, so private transactions have no other recipient yet.',
  PeersKnown: 'All connected peers are in the member directory.',
  PeersReachable: 'Every other Tessera in the consortium responds with a trusted certificate.',
  PoliciesLoaded:
    "Every signing gateway has loaded `spec.policies`. `status.policies` shows the expected hash and each gateway's hash.",
  Reachable: "The member's TesseraNode is Ready.",
  RecentBlocks: 'New blocks arrive on time.',
  Running: 'The namespaces, CAs and genesis exist, and every validator in this cluster is Ready.',
  Serving: 'The pod is Ready and runs the latest configuration. A QuorumNode also has peers and recent blocks.',
  SignersServing: 'All signer pods (`spec.placement: Deployment`) are ready.',
  TokenPresent: 'The token and its PINs are in their Secrets.',
  TransitionConfirmed:
    'Every local node has all declared transitions, and every remote organization is listed in `confirmedBy`.',
  Usable: 'The token and database are available. Nodes that reference this signer can sign for the listed accounts.',
  VersionSupported:
    'The operator supports the running Tessera version. The message names a newer supported version, if there is one.',
  VotedIn: 'The node joined the validator set.',
  VotedOut:
    'The node left the validator set, and its QuorumNode is deleted. Its key and volume [remain by default](../validators.md#retained-resources). A recreated QuorumNode is voted in again if `spec.validators` lists it.',
};
