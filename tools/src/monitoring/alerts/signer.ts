import { type Alert, node } from './alert.ts';

/** Every signing gateway reports the same values, from the shared database. */
const perHolding = (metric: string): string => `max by (consortium, organization, account, token) (${metric})`;
const holding = 'account {{ $labels.account }} of {{ $labels.organization }} in token {{ $labels.token }}';

export const signerAlerts: readonly Alert[] = [
  {
    name: 'QuorumPrivateTransactionsFail',
    severity: 'warning',
    group: 'privacy',
    expr: 'sum by (consortium, organization, node) (increase(quorum_door_requests_total{method=~"eth_sendRawPrivateTransaction|door_storePayload|door_holdsPayload",result=~"error|unavailable"}[5m])) > 3',
    for: '0s',
    summary: `Private transactions are failing on node ${node}: {{ $value | printf "%.0f" }} failures in five minutes`,
    description: 'The gateway could not store payloads in Tessera, or the node rejected private transactions.',
    diagnostics: ['quorum_tessera_up', 'quorum_tessera_peer_up', 'quorum_door_requests_total{result="unavailable"}'],
    remediation:
      'Check that the node’s Tessera and the recipients’ Tesseras are running. Every transaction to an unreachable recipient fails.',
  },
  {
    name: 'QuorumTesseraDown',
    severity: 'critical',
    group: 'privacy',
    expr: 'quorum_tessera_up == 0',
    for: '30s',
    summary: 'Tessera {{ $labels.tessera }} of {{ $labels.organization }} is not responding',
    description:
      'Tessera is down. A geth that uses it exits with code 112 within seconds of the next block that contains a private transaction.',
    diagnostics: ['kubectl describe tesseranode {{ tessera }}', 'kubectl logs {{ tessera }}-0 -c tessera'],
    remediation:
      'Check Tessera’s database first ([DatabaseUnreachable](../DatabaseUnreachable.md)), then Tessera’s log.',
  },
  {
    name: 'QuorumTesseraPeerDown',
    severity: 'warning',
    group: 'privacy',
    expr: 'quorum_tessera_peer_up == 0',
    for: '2m',
    summary: 'Tessera {{ $labels.tessera }} of {{ $labels.organization }} cannot reach peer {{ $labels.peer }}',
    description: 'Tessera cannot reach one of its peers. Private transactions to that peer fail or are delayed.',
    diagnostics: ['quorum_tessera_peer_up', '{program="companion"} | json | event="tessera_down"'],
    remediation:
      'If several Tesseras lost the same peer, that peer is down. Notify its organization. If one Tessera lost all its peers, check its NetworkPolicy and certificate.',
  },
  {
    name: 'QuorumHsmLoginFails',
    severity: 'critical',
    group: 'signer',
    expr: 'quorum_signer_hsm_login_failing == 1',
    for: '30s',
    summary: `Node ${node} cannot log in to the HSM`,
    description:
      'A gateway cannot log in to the HSM, so it cannot sign. The PIN is wrong or locked, the token was not found, or the PKCS#11 module failed to load. The gateway does not retry a wrong PIN, to avoid locking it.',
    diagnostics: ['kubectl logs {{ node }}-0 -c door', 'quorum_signer_logged_in'],
    remediation:
      'Find the PKCS#11 return code in the gateway’s log. If the account PIN was changed on the HSM, run `kubectl quorum signer pin rotate … --pin-file FILE --changed-at-token`. If the PIN is locked, ask the HSM’s security officer to unlock it. For other cases, see [The PIN](../../users.md#the-pin).',
  },
  {
    name: 'QuorumHsmSlow',
    severity: 'warning',
    group: 'signer',
    expr: 'histogram_quantile(0.95, sum by (consortium, organization, node, le) (rate(quorum_signer_signature_seconds_bucket[5m]))) > 0.5',
    for: '2m',
    summary: `Signing on node ${node} takes {{ $value | humanizeDuration }} (95th percentile)`,
    description:
      'The 95th percentile of signing latency is above 500 ms. The HSM is slow, or it receives more requests than its sessions can handle.',
    diagnostics: ['rate(quorum_signer_signature_seconds_count[5m])', 'quorum_door_in_flight'],
    remediation:
      'Compare the latency with the HSM’s own monitoring. Add HSM sessions or signing nodes, or reduce the request rate.',
  },
  {
    name: 'QuorumNonceGap',
    severity: 'critical',
    group: 'signer',
    expr: 'max by (consortium, organization, account) (quorum_signer_oldest_open_seconds) > 180 and max by (consortium, organization, account) (quorum_signer_nonce_gap) > 0',
    for: '30s',
    summary:
      'Account {{ $labels.account }} of {{ $labels.organization }} has had a transaction pending for {{ $value | humanizeDuration }}{{ with printf `max(quorum_signer_stranded{consortium=%q,account=%q}) == 1` $labels.consortium $labels.account | query }}. The node has it, but validators seal blocks without it{{ end }}{{ with printf `max(quorum_signer_pending_nonce{consortium=%q,account=%q})` $labels.consortium $labels.account | query }}. Where gas has a price, reprice its nonce with kubectl quorum replace {{ $labels.account }}:{{ . | first | value | printf `%.0f` }}{{ end }}',
    description:
      'A transaction has a nonce but has not been mined for more than three minutes. It blocks all later transactions of the account. If `quorum_signer_stranded` is 1, validators have dropped the transaction or refuse its gas price.',
    diagnostics: [
      'quorum_signer_pending_nonce',
      'quorum_signer_stranded',
      'quorum_door_peer_reconnections_total',
      'quorum_signer_open_transactions',
      'quorum_signer_resent_total',
      'quorum_signer_gaps_filled_total',
      'txpool_pending',
    ],
    remediation: 'Follow [TransactionStuck](../TransactionStuck.md).',
  },
  {
    name: 'QuorumSignerRefusalsSurge',
    severity: 'warning',
    group: 'signer',
    expr: 'sum by (consortium, organization, node) (increase(quorum_door_requests_total{result="denied"}[5m])) + (sum by (consortium, organization, node) (increase(quorum_signer_policy_refusals_total[5m])) or sum by (consortium, organization, node) (increase(quorum_door_requests_total{result="denied"}[5m])) * 0) > 50',
    for: '0s',
    summary: `Node ${node} denied {{ $value | printf "%.0f" }} requests in five minutes`,
    description:
      'A gateway denied more than 50 requests in five minutes because of a missing scope or a policy violation. A client is misconfigured, or someone is attempting unauthorized access.',
    diagnostics: [
      'sum by (method) (increase(quorum_door_requests_total{result="denied"}[5m]))',
      'sum by (rule) (increase(quorum_signer_policy_refusals_total[5m]))',
    ],
    remediation:
      'Find the subject and the rule in the gateway’s log. If the client is not one of yours, revoke its token at the issuer.',
  },
  {
    name: 'QuorumAuditChainBroken',
    severity: 'critical',
    group: 'signer',
    // Restarted gateways report no faults until one of them has verified the whole log.
    expr: 'quorum_signer_audit_faults > 0 or (max_over_time(quorum_signer_audit_faults[1d]) > 0 unless on (consortium, organization) quorum_signer_audit_verified_timestamp_seconds)',
    for: '0s',
    summary: `Node ${node} found {{ $value }} faults in the audit log`,
    description:
      'Audit log entries or checkpoints were modified, deleted or reordered in the database. If all gateways restart, the alert keeps firing until one of them has verified the whole log again, for at most one day.',
    diagnostics: [
      'kubectl logs {{ node }}-0 -c door | grep "audit log is broken"',
      'kubectl quorum audit verify FILE --public-key 0x04…',
    ],
    remediation:
      '1. Export the audit log immediately, and store the export outside the database.\n2. Save the checkpoints from the collected logs with it. They show which parts of the audit log are unchanged.\n3. Find out who had write access to the database.',
  },
  {
    name: 'QuorumAuditNotCheckpointed',
    severity: 'warning',
    group: 'signer',
    expr: 'time() - max by (consortium, organization) (quorum_signer_audit_last_checkpoint_timestamp_seconds > 0) > 900 and sum by (consortium, organization) (increase(quorum_signer_audit_entries_total{kind!~"self-test|checkpoint"}[15m])) > 0',
    for: '5m',
    summary:
      'The audit log of {{ $labels.organization }} has new entries but no checkpoint for {{ $value | humanizeDuration }}',
    description:
      'The audit log has new entries but has had no checkpoint for more than 15 minutes. No HSM signature protects those entries yet.',
    diagnostics: ['quorum_signer_audit_failures_total', 'quorum_signer_logged_in'],
    remediation: 'Find the cause in the gateway’s log. Usually the gateway is not logged in to the HSM.',
  },
  {
    name: 'QuorumAccountFrozen',
    severity: 'warning',
    group: 'signer',
    expr: 'max by (consortium, organization, account) (quorum_signer_account_frozen) == 1',
    for: '0s',
    summary: 'Account {{ $labels.account }} of {{ $labels.organization }} is frozen',
    description:
      'An administrator or the signer has frozen the account. It signs nothing for users until it is unfrozen.',
    diagnostics: ['kubectl describe hsmsigner -n {{ namespace }}'],
    remediation: 'See [AccountFrozen](../AccountFrozen.md).',
  },
  {
    name: 'QuorumChangesPending',
    severity: 'warning',
    group: 'signer',
    expr: 'max by (consortium, organization) (quorum_signer_changes_waiting) > 0',
    for: '5m',
    summary: 'Changes of {{ $labels.organization }} wait for its administrators',
    description: 'A change has no effect until the administrator quorum confirms it.',
    diagnostics: ['kubectl describe hsmsigner -n {{ namespace }}'],
    remediation: 'See [ChangesPending](../ChangesPending.md).',
  },
  {
    name: 'QuorumDatabaseNotAccepted',
    severity: 'critical',
    group: 'signer',
    expr: 'min by (consortium, organization) (quorum_signer_database_accepted) == 0',
    for: '0s',
    summary: 'The signer of {{ $labels.organization }} has another database',
    description: 'Nothing is signed until the administrator quorum accepts the database.',
    diagnostics: ['kubectl describe hsmsigner -n {{ namespace }}'],
    remediation: 'See [DatabaseNotAccepted](../DatabaseNotAccepted.md).',
  },
  {
    name: 'QuorumRecoveryRequested',
    severity: 'critical',
    group: 'signer',
    expr: 'max by (consortium, organization) (quorum_signer_recoveries_waiting) > 0',
    for: '0s',
    summary: 'The administrator quorum of {{ $labels.organization }} is about to be turned off',
    description: 'One person can take over the signer unless an administrator vetoes it.',
    diagnostics: ['kubectl describe hsmsigner -n {{ namespace }}'],
    remediation: 'See [RecoveryRequested](../RecoveryRequested.md).',
  },
  {
    name: 'QuorumApprovalExpiring',
    severity: 'warning',
    group: 'signer',
    // Every gateway counts the same requests.
    expr: 'max by (consortium, organization, account) (quorum_signer_approvals_expiring) > 0',
    for: '0s',
    summary:
      'Approval requests of account {{ $labels.account }} of {{ $labels.organization }} will expire: {{ $value }}',
    description:
      'A payment has waited for approval for half of its lifetime. It will not be paid unless it is approved and signed before it expires.',
    diagnostics: ['kubectl quorum approvals --all -n {{ namespace }} --token-file admin.jwt'],
    remediation:
      'Run `kubectl quorum approvals show ID` for each request, and follow its `next step`. A request that has all its approvals still waits if signing was [blocked](../../rest-api.md#blocked-requests). Reject a request that should not be paid.',
  },
  {
    name: 'QuorumApprovalExpired',
    severity: 'warning',
    group: 'signer',
    expr: 'max by (consortium, organization, account) (quorum_signer_approvals_recently_expired) > 0',
    for: '0s',
    summary:
      'Approval requests of account {{ $labels.account }} of {{ $labels.organization }} have expired: {{ $value }}',
    description:
      'An approval request expired unsigned in the last hour. Restoring the signer’s database also expires all pending requests.',
    diagnostics: ['kubectl quorum approvals --all --state expired -n {{ namespace }} --token-file admin.jwt'],
    remediation:
      'If the payment is still due, ask its requester to send it again with the same reference and a new idempotency key. After a restore, first check on the chain that it was not paid since the backup. If approvers need more time, raise `expiresAfterMinutes` in the [token rule](../../policies.md#token-rules).',
  },
  {
    name: 'QuorumApprovedFileStopped',
    severity: 'warning',
    group: 'signer',
    expr: 'max by (consortium, organization, account) (quorum_signer_approved_files_stopped) > 0',
    for: '5m',
    summary:
      'Approved files of account {{ $labels.account }} of {{ $labels.organization }} are partly paid or unpaid: {{ $value }}',
    description:
      'An approved payment file has unpaid rows, and no gateway is paying it. Its approvers may believe that it is paid.',
    diagnostics: ['kubectl quorum approvals --all --state any -n {{ namespace }} --token-file admin.jwt'],
    remediation:
      'Have the organization run `kubectl quorum approvals show ID`, and follow its `next step`. It shows what was paid, and [why paying stopped](../../rest-api.md#approved-files). [Settle](../../payments.md#settle-an-unconfirmed-payment) a row that stays `unknown`. The alert ends when the rest is paid, or the request is closed or expires.',
  },
  {
    name: 'QuorumUnrecordedDebit',
    severity: 'critical',
    group: 'signer',
    expr: `${perHolding('quorum_signer_recent_unrecorded_debits')} > 0`,
    for: '0s',
    summary: `The signer has no record of debits from ${holding}: {{ $value }}`,
    description:
      'Funds left an account, and neither a transaction nor an authorization of the signer covers them. The alert lasts until an administrator acknowledges each debit, or for a day after the last was found. After an upgrade, or for a new key or token, the debit can be up to 30 days old.',
    diagnostics: [
      'kubectl quorum statement --account {{ account }} --token {{ token }} --since 31d -n {{ namespace }} --token-file admin.jwt',
    ],
    remediation: [
      '**A freeze stops neither a copied key nor an allowance.** It stops only this signer, including the transactions below. Read the debit’s transaction with `eth_getTransactionByHash`:',
      '',
      '| `from` | Cause | Action |',
      '|---|---|---|',
      '| The account, before a restore or failover | The database may have lost the record. | [Reconcile](../../database.md#reconcile-after-a-restore) it, because its reference can be paid again. |',
      '| The account, before the signer kept statements | It may come from `eth_signTransaction`. | Look for its nonce in the [audit log](../../audit.md#export-the-log). |',
      '| The account, in a payment or call that the signer lists | The called contract took more than was signed. | As for another address. |',
      '| The account, otherwise | The key was used outside this signer. | Unless that was intended, as before an import, [rotate the account](../../hsm.md#rotate-an-account) and move its funds now. |',
      '| Another address | A spender took more than this signer allowed, or the issuer moved the funds. | Revoke the allowance, as below. If its origin is unknown, rotate the account too. Otherwise ask the issuer. |',
      '',
      'If the statement has only an `UNEXPLAINED` row, a transaction of that block was [too large to read](../../limits.md#statements-and-events).',
      '',
      'Every token rule allows `approve(spender, 0)`. As a payer, start `kubectl quorum proxy`, and send it to the URL that the proxy prints. For a private token, add `privateFor`.',
      '',
      '```sh',
      'DATA=$(printf 0x095ea7b3%024d%s%064d 0 "$(echo <spender> | cut -c3-)" 0)',
      'curl <proxy-url> -H content-type:application/json -d @- <<EOF',
      '{"jsonrpc":"2.0","id":1,"method":"eth_sendTransaction","params":[{"from":"<account>","to":"<token>","data":"$DATA"}]}',
      'EOF',
      '```',
      '',
      'Once a debit is explained, an administrator of the signer acknowledges it:',
      '',
      '```sh',
      'kubectl quorum acknowledge <hash> --account <account> --token <token> --reason "court order 17" -n <namespace> --token-file admin.jwt',
      '```',
    ].join('\n'),
  },
  {
    name: 'QuorumUnexplainedDebit',
    severity: 'warning',
    group: 'signer',
    expr: `${perHolding('quorum_signer_recent_unexplained_debits')} > 0`,
    for: '0s',
    summary: `The balance of ${holding} fell without a transfer`,
    description:
      'An account’s balance on the chain is lower than its transfers explain. The statement has an `UNEXPLAINED` row. The alert lasts for a day, or until an administrator [acknowledges](../../commands.md#acknowledge) the row.',
    diagnostics: [
      'kubectl quorum events --types funds.unexplained -n {{ namespace }} --token-file admin.jwt',
      'kubectl quorum statement --account {{ account }} --token {{ token }} --since 2d -n {{ namespace }} --token-file admin.jwt',
    ],
    remediation:
      'Compare the amount with `kubectl quorum payments --all`, and ask the token’s issuer. A token that rebases, or that pays or charges without a `Transfer` event, fires this alert in normal use. You can silence it by the label `token`, but a theft without an event then fires no alert. If nothing explains the amount, treat it as an [unrecorded debit](QuorumUnrecordedDebit.md).',
  },
  {
    name: 'QuorumStatementLagging',
    severity: 'critical',
    group: 'signer',
    expr: 'max by (consortium, organization) (quorum_signer_statement_lag_seconds) > 300',
    for: '5m',
    summary: 'Statements of {{ $labels.organization }} are {{ $value | humanizeDuration }} behind the chain',
    description:
      'A statement has not reached the newest block for ten minutes. Until it catches up, received funds have no events, and unrecorded debits fire no alert. Signing continues.',
    diagnostics: ['quorum_signer_statement_lag_seconds > 300', 'quorum_ledger_leader == 1'],
    remediation: [
      'Search the log of the leading gateway for `reading statements failed`.',
      '',
      '| Cause | Action |',
      '|---|---|',
      '| A token of `spec.statements.tokens` is mistyped, not deployed, or private without `recordPrivateTransfers`. | Correct the HsmSigner. |',
      '| No gateway leads. | See [QuorumLedgerNotObserved](QuorumLedgerNotObserved.md). |',
      '| No node answers, or for a private token, no node of its party. | Check the QuorumNodes and their Tesseras. |',
    ].join('\n'),
  },
  {
    name: 'QuorumStatementsNearlyFull',
    severity: 'warning',
    group: 'signer',
    expr: 'max by (consortium, organization) (quorum_signer_statement_size_ratio) > 0.8',
    for: '5m',
    summary: 'Statements of {{ $labels.organization }} use {{ $value | humanizePercentage }} of their size limit',
    description:
      'At 90%, history is no longer read. At 100%, other senders’ transfers can be [combined](../../limits.md#statements-and-events), and lose their payer and reference for good. Debits are still watched.',
    diagnostics: ['quorum_signer_statement_size_ratio'],
    remediation:
      'Make room in the database, and raise `spec.ledger.maxSize` of the HsmSigner. Statements get a quarter of it.',
  },
  {
    name: 'QuorumDatabaseDown',
    severity: 'critical',
    group: 'signer',
    expr: 'quorum_signer_database_up == 0',
    for: '1m',
    summary: `Node ${node} cannot reach the signer’s database`,
    description:
      'A gateway cannot reach the signer’s database. Signing and ledger observation stop, and resume where they left off when the database is available again.',
    diagnostics: ['kubectl get pods -n {{ namespace }}', 'kubectl logs {{ node }}-0 -c door | grep database'],
    remediation: 'See [DatabaseFailing](../DatabaseFailing.md).',
  },
];
