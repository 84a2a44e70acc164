import { type Alert, node, oncePerObject } from './alert.ts';

export const operatorAlerts: readonly Alert[] = [
  {
    name: 'QuorumOperatorDown',
    severity: 'critical',
    group: 'operator',
    // A stopped operator has no series that could be 0, so compare with the past week. No series in that week means
    // that the operator is not monitored.
    expr: 'max by (name) (max_over_time(leader_election_master_status{name="quorum-operator"}[7d:10m])) unless max by (name) (leader_election_master_status{name="quorum-operator"}) == 1',
    for: '5m',
    summary: 'The operator is down or not scraped: no scraped replica holds the Lease {{ $labels.name }}',
    description:
      'No operator replica has been the leader for five minutes, or Prometheus cannot scrape the leader. Nodes keep running without the operator, but backups do not start, certificates are not renewed and a halted chain is not restarted. Alerts for backups, certificates, attestations, controls and transitions cannot fire, because they use the operator’s metrics.',
    diagnostics: [
      'kubectl -n quorum-system get deployment,pods,lease',
      'kubectl -n quorum-system describe pods -l app.kubernetes.io/name=quorum-operator',
      'kubectl -n quorum-system logs deployment/quorum-operator --since=10m',
      'leader_election_master_status{name="quorum-operator"}',
    ],
    remediation:
      '- If there are no pods, check whether the Deployment was scaled down or deleted.\n- If the pods do not start, read their events.\n- If the pods run but none is the leader, read their logs. Usually the API server is unavailable or an RBAC permission is missing.\n- If the Lease is being renewed, the operator works but is not scraped. See `monitoring.namespace` in [Metrics](../../logging.md#metrics).\n\nDo not restart nodes. On a chain with minutes between blocks, QuorumChainStalled can be a false alarm until the operator is back.',
  },
  {
    name: 'QuorumCertificateEnds',
    severity: 'warning',
    group: 'operator',
    expr: oncePerObject('quorum_certificate_not_after_seconds - time() < 7 * 86400'),
    for: '0s',
    summary:
      'The certificate in Secret {{ $labels.namespace }}/{{ $labels.name }} expires in {{ $value | humanizeDuration }}',
    description:
      'A certificate expires in less than seven days. The operator normally renews a certificate after 60% of its lifetime.',
    diagnostics: [
      'kubectl get quorumnodes,tesseranodes,hsmsigners -A',
      'quorum_condition{type="CertificatesValid"} == 0',
    ],
    remediation: 'See [CertificateExpiring](../CertificateExpiring.md).',
  },
  {
    name: 'QuorumIssuerKeysNotFetched',
    severity: 'warning',
    group: 'operator',
    expr: 'max by (kind, namespace, name) (quorum_condition{type="IssuerKeysReady"}) == 0',
    for: '5m',
    summary:
      'The token issuer keys (JWKS) for {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} cannot be fetched',
    description:
      'The operator cannot fetch the keys (JWKS) of a token issuer. Gateways keep using the last fetched keys, if any. If the issuer starts signing with a new key, its users are locked out.',
    diagnostics: ['kubectl describe quorumnodes,hsmsigners -n {{ namespace }}'],
    remediation: 'See [JwksFetchFailed](../JwksFetchFailed.md) and [JwksHostNotAllowed](../JwksHostNotAllowed.md).',
  },
  {
    name: 'QuorumAttestationEnds',
    severity: 'warning',
    group: 'operator',
    expr: oncePerObject('quorum_attestation_not_after_seconds - time() < 30 * 86400'),
    for: '0s',
    summary:
      'The attestation of {{ $labels.control }} {{ $labels.subject }} in %WHERE% expires in {{ $value | humanizeDuration }}',
    description:
      'An attestation expires in less than 30 days. It covers a control that the operator cannot check itself. The control fails when the attestation expires.',
    diagnostics: ['kubectl get consortium -o jsonpath="{.spec.attestations}"'],
    remediation: 'See [AttestationEnding](../AttestationEnding.md).',
  },
  {
    name: 'QuorumBackupTooOld',
    severity: 'critical',
    group: 'operator',
    // A weekly backup is not too old after 26 hours. It must also be failing, overdue or more than eight days old.
    expr: oncePerObject(
      'time() - quorum_backup_last_success_timestamp_seconds > 26 * 3600 and (quorum_backup_failing == 1 or quorum_backup_next_timestamp_seconds < time() - 7200 or (quorum_backup_last_success_timestamp_seconds > 0 and time() - quorum_backup_last_success_timestamp_seconds > 8 * 86400 and quorum_backup_next_timestamp_seconds > 0))',
    ),
    for: '0s',
    summary:
      'Backup {{ $labels.namespace }}/{{ $labels.name }} of {{ $labels.organization }} is too old: {{ if lt $value 1e9 }}the last successful backup was {{ $value | humanizeDuration }} ago{{ else }}there is no successful backup{{ end }}',
    description:
      'No backup has succeeded for more than 26 hours, and the last attempt failed or a backup is overdue. A scheduled backup also triggers the alert when its last success is more than eight days old. If restore tests are enabled, a backup counts only after it passes the test.',
    diagnostics: ['kubectl get quorumbackups -A', 'kubectl describe quorumbackup {{ name }} -n {{ namespace }}'],
    remediation:
      'Follow the runbook of the QuorumBackup’s reason, such as [BackupFailed](../BackupFailed.md), [SnapshotNotReady](../SnapshotNotReady.md) or [BackupLost](../BackupLost.md).',
  },
  {
    name: 'QuorumLogExportTooOld',
    severity: 'warning',
    group: 'operator',
    expr: 'time() - max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{cronjob="quorum-log-export"}) > 26 * 3600',
    for: '0s',
    summary: 'CronJob {{ $labels.namespace }}/{{ $labels.cronjob }} last succeeded {{ $value | humanizeDuration }} ago',
    description:
      'Logs have not been exported to the backup destination for more than 26 hours. This alert requires kube-state-metrics.',
    diagnostics: ['kubectl get cronjobs,jobs -n {{ namespace }}', 'kubectl logs job/…'],
    remediation:
      'Read the log of the last Job. To start an export manually, run `kubectl create job --from=cronjob/quorum-log-export …`.',
  },
  {
    name: 'QuorumControlFails',
    severity: 'warning',
    group: 'operator',
    // Alert only on regressions. Controls that never passed appear in the report and the dashboard.
    expr: 'max by (consortium, control, scope) (quorum_control_verdict{verdict="Fail"}) == 1 and max by (consortium, control, scope) (max_over_time(quorum_control_verdict{verdict=~"Pass|Attested"}[1d:10m])) == 1 unless on (consortium, control, scope) quorum_control_unmet{result=~"Unknown|NotRequired"}',
    for: '1m',
    summary: 'Checklist control {{ $labels.control }} has started failing for {{ $labels.scope }} in %WHERE%',
    description:
      'A security checklist control that was `Pass` or `Attested` within the last day is now violated. Controls that are unknown, or not required in Development, do not fire this alert.',
    diagnostics: ['kubectl quorum checklist', 'kubectl get checklistreport {{ consortium }} -o yaml'],
    remediation: 'See [ControlsFail](../ControlsFail.md).',
  },
  {
    name: 'QuorumControlsUnknown',
    severity: 'warning',
    group: 'operator',
    expr: 'max by (consortium, cause) (quorum_checklist_hidden_controls) > 0',
    // A pod may take five minutes to start.
    for: '5m',
    summary: '{{ $value }} checklist controls cannot be checked in %WHERE%. Cause: {{ $labels.cause }}',
    description:
      'The operator cannot observe a node, a Tessera, a signer or a probe, so the controls that depend on it are unknown. The alert fires once per cause.',
    diagnostics: ['kubectl quorum status', 'kubectl quorum checklist'],
    remediation: 'Repair the cause. See [ControlsUnknown](../ControlsUnknown.md).',
  },
  {
    name: 'QuorumLedgerNotObserved',
    severity: 'warning',
    group: 'ledger',
    expr: 'sum by (consortium, organization) (quorum_ledger_leader) == 0 or max by (consortium, organization) (quorum_ledger_lag_blocks) > 100',
    for: '2m',
    summary: 'The ledger observer of {{ $labels.organization }} in %WHERE% is not running or is lagging',
    description:
      'No gateway of the organization is observing the ledger, or the observer is more than 100 blocks behind. No blocks are lost, because the observer processes them when it catches up.',
    diagnostics: ['quorum_ledger_lag_blocks', 'quorum_ledger_fill_blocks', 'quorum_signer_database_up'],
    remediation:
      'Check the signer’s database, which is the usual cause. If it is available, search the gateway’s log for `the ledger cannot be observed`.',
  },
  {
    name: 'QuorumLedgerPaused',
    severity: 'warning',
    group: 'ledger',
    expr: 'max by (consortium, organization) (quorum_ledger_paused) > 0',
    for: '5m',
    summary: 'The ledger of {{ $labels.organization }} in %WHERE% has reached its size limit',
    description:
      'The ledger stops reading older blocks at 90% of its size limit, and stops storing new blocks at 100%. Signing, block logs and metrics continue. Queries list the missing blocks, which are read when there is room.',
    diagnostics: [
      'quorum_ledger_paused',
      'quorum_ledger_size_bytes',
      'quorum_ledger_size_limit_bytes',
      'quorum_ledger_fill_blocks',
    ],
    remediation:
      'Enlarge the database’s volume, and raise `spec.ledger.maxSize` of the HsmSigner if it is set. Or lower `spec.ledger.retentionDays`, which deletes whole months.',
  },
  {
    name: 'QuorumLedgerRefusesBlocks',
    severity: 'critical',
    group: 'ledger',
    expr: 'sum by (consortium, organization, node, reason) (increase(quorum_ledger_refused_total[5m])) > 0',
    for: '0s',
    summary: `The ledger observer rejected blocks from node ${node}: {{ $labels.reason }}`,
    description:
      'A node returned a block that failed verification. The header does not match its hash, too few validators sealed the block, or it does not follow the previous block. The node is faulty or compromised, or its database is corrupt.',
    diagnostics: ['kubectl logs {{ node }}-0 -c door | grep "not believed"', 'quorum_node_block'],
    remediation:
      'Compare the block’s hash with that on other nodes. If only this node differs, take it out of service and resynchronize it.',
  },
];
