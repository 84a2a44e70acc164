import { type Case, labels, nodeLabels } from './case.ts';

const atTwoGateways = (metric: string, values: string, more = ''): Case['fires'] =>
  Object.fromEntries(['a', 'b'].map((pod) => [`${metric}{${nodeLabels},pod="${pod}",account="0xab"${more}}`, values]));
const inToken = (metric: string, values: string): Case['fires'] => atTwoGateways(metric, values, ',token="0xc0"');

export const signerCases: Readonly<Record<string, Case>> = {
  QuorumPrivateTransactionsFail: {
    fires: {
      [`quorum_door_requests_total{${nodeLabels},method="door_storePayload",result="unavailable"}`]: '0x4 0+1x40',
    },
    at: '6m',
    labels,
    summary: 'Private transactions are failing on node alpha-member of alpha: 19 failures in five minutes',
    quiet: {
      [`quorum_door_requests_total{${nodeLabels},method="door_storePayload",result="ok"}`]: '0+10x44',
      [`quorum_door_requests_total{${nodeLabels},method="eth_call",result="error"}`]: '0+10x44',
    },
  },
  QuorumTesseraDown: {
    fires: { 'quorum_tessera_up{consortium="demo",organization="alpha",tessera="alpha-tessera"}': '1x4 0x40' },
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha', tessera: 'alpha-tessera' },
    summary: 'Tessera alpha-tessera of alpha is not responding',
    quiet: { 'quorum_tessera_up{consortium="demo",organization="alpha",tessera="alpha-tessera"}': '1x44' },
  },
  QuorumTesseraPeerDown: {
    fires: {
      'quorum_tessera_peer_up{consortium="demo",organization="alpha",tessera="alpha-tessera",peer="bravo-tessera"}':
        '1x4 0x40',
    },
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha', tessera: 'alpha-tessera', peer: 'bravo-tessera' },
    summary: 'Tessera alpha-tessera of alpha cannot reach peer bravo-tessera',
    quiet: {
      'quorum_tessera_peer_up{consortium="demo",organization="alpha",tessera="alpha-tessera",peer="bravo-tessera"}':
        '1x4 0x4 1x40',
    },
  },
  QuorumHsmLoginFails: {
    fires: { [`quorum_signer_hsm_login_failing{${nodeLabels}}`]: '0x4 1x40' },
    at: '5m',
    labels,
    summary: 'Node alpha-member of alpha cannot log in to the HSM',
    quiet: { [`quorum_signer_hsm_login_failing{${nodeLabels}}`]: '0x44' },
  },
  QuorumHsmSlow: {
    fires: {
      [`quorum_signer_signature_seconds_bucket{${nodeLabels},le="0.5"}`]: '0x44',
      [`quorum_signer_signature_seconds_bucket{${nodeLabels},le="1"}`]: '0+15x44',
      [`quorum_signer_signature_seconds_bucket{${nodeLabels},le="+Inf"}`]: '0+15x44',
    },
    at: '8m',
    labels,
    summary: 'Signing on node alpha-member of alpha takes 975ms (95th percentile)',
    quiet: {
      [`quorum_signer_signature_seconds_bucket{${nodeLabels},le="0.5"}`]: '0+15x44',
      [`quorum_signer_signature_seconds_bucket{${nodeLabels},le="1"}`]: '0+15x44',
      [`quorum_signer_signature_seconds_bucket{${nodeLabels},le="+Inf"}`]: '0+15x44',
    },
  },
  QuorumNonceGap: {
    fires: {
      [`quorum_signer_oldest_open_seconds{${nodeLabels},account="0xacc"}`]: '0+15x44',
      [`quorum_signer_nonce_gap{${nodeLabels},account="0xacc"}`]: '4x44',
      [`quorum_signer_pending_nonce{${nodeLabels},account="0xacc"}`]: '12345678x44',
      [`quorum_signer_stranded{${nodeLabels},account="0xacc"}`]: '1x44',
    },
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha', account: '0xacc' },
    summary:
      'Account 0xacc of alpha has had a transaction pending for 5m 0s. The node has it, but validators seal blocks without it. Where gas has a price, reprice its nonce with kubectl quorum replace 0xacc:12345678',
    quiet: {
      [`quorum_signer_oldest_open_seconds{${nodeLabels},account="0xacc"}`]: '6x44',
      [`quorum_signer_nonce_gap{${nodeLabels},account="0xacc"}`]: '400x44',
    },
  },
  QuorumSignerRefusalsSurge: {
    fires: {
      [`quorum_door_requests_total{${nodeLabels},method="eth_sendTransaction",result="denied"}`]: '0+2x44',
      [`quorum_signer_policy_refusals_total{${nodeLabels},rule="amount"}`]: '0+2x44',
    },
    at: '8m',
    labels,
    summary: 'Node alpha-member of alpha denied 80 requests in five minutes',
    quiet: { [`quorum_door_requests_total{${nodeLabels},method="eth_sendTransaction",result="denied"}`]: '0+2x44' },
  },
  QuorumAuditChainBroken: {
    fires: {
      [`quorum_signer_audit_faults{${nodeLabels}}`]: '0x4 2x40',
      [`quorum_signer_audit_verified_timestamp_seconds{${nodeLabels}}`]: '1x44',
    },
    // All gateways restart.
    firesToo: {
      [`quorum_signer_audit_faults{${nodeLabels}}`]: '2x4 0x40',
      [`quorum_signer_audit_verified_timestamp_seconds{${nodeLabels}}`]: '1x4 stale',
    },
    at: '5m',
    labels,
    summary: 'Node alpha-member of alpha found 2 faults in the audit log',
    // The log was repaired and has been verified since.
    quiet: {
      [`quorum_signer_audit_faults{${nodeLabels}}`]: '2x4 0x40',
      [`quorum_signer_audit_verified_timestamp_seconds{${nodeLabels}}`]: '1x4 stale _x4 1x40',
    },
  },
  QuorumAuditNotCheckpointed: {
    fires: {
      [`quorum_signer_audit_last_checkpoint_timestamp_seconds{${nodeLabels}}`]: '60x120',
      [`quorum_signer_audit_entries_total{${nodeLabels},kind="transaction"}`]: '0+1x120',
    },
    at: '25m',
    labels: { consortium: 'demo', organization: 'alpha' },
    summary: 'The audit log of alpha has new entries but no checkpoint for 24m 0s',
    quiet: {
      [`quorum_signer_audit_last_checkpoint_timestamp_seconds{${nodeLabels}}`]: '60x120',
      [`quorum_signer_audit_entries_total{${nodeLabels},kind="transaction"}`]: '9x120',
    },
  },
  QuorumAccountFrozen: {
    fires: { [`quorum_signer_account_frozen{${nodeLabels},account="0xab"}`]: '0x4 1x40' },
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha', account: '0xab' },
    summary: 'Account 0xab of alpha is frozen',
    quiet: { [`quorum_signer_account_frozen{${nodeLabels},account="0xab"}`]: '0x44' },
  },
  QuorumChangesPending: {
    fires: { [`quorum_signer_changes_waiting{${nodeLabels}}`]: '0x4 1x40' },
    at: '11m',
    labels: { consortium: 'demo', organization: 'alpha' },
    summary: 'Changes of alpha wait for its administrators',
    quiet: { [`quorum_signer_changes_waiting{${nodeLabels}}`]: '0x44' },
  },
  QuorumDatabaseNotAccepted: {
    fires: { [`quorum_signer_database_accepted{${nodeLabels}}`]: '1x4 0x40' },
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha' },
    summary: 'The signer of alpha has another database',
    quiet: { [`quorum_signer_database_accepted{${nodeLabels}}`]: '1x44' },
  },
  QuorumRecoveryRequested: {
    fires: { [`quorum_signer_recoveries_waiting{${nodeLabels}}`]: '0x4 1x40' },
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha' },
    summary: 'The administrator quorum of alpha is about to be turned off',
    quiet: { [`quorum_signer_recoveries_waiting{${nodeLabels}}`]: '0x44' },
  },
  QuorumApprovalExpiring: {
    fires: atTwoGateways('quorum_signer_approvals_expiring', '0x4 2x40'),
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha', account: '0xab' },
    summary: 'Approval requests of account 0xab of alpha will expire: 2',
    quiet: {
      ...atTwoGateways('quorum_signer_approvals_expiring', '0x44'),
      ...atTwoGateways('quorum_signer_approvals_pending', '2x44'),
    },
  },
  QuorumApprovedFileStopped: {
    fires: atTwoGateways('quorum_signer_approved_files_stopped', '0x4 1x40'),
    at: '11m',
    labels: { consortium: 'demo', organization: 'alpha', account: '0xab' },
    summary: 'Approved files of account 0xab of alpha are partly paid or unpaid: 1',
    quiet: atTwoGateways('quorum_signer_approved_files_stopped', '0x8 1x3 0x32'),
  },
  QuorumApprovalExpired: {
    fires: atTwoGateways('quorum_signer_approvals_recently_expired', '0x4 2x40'),
    at: '5m',
    labels: { consortium: 'demo', organization: 'alpha', account: '0xab' },
    summary: 'Approval requests of account 0xab of alpha have expired: 2',
    quiet: {
      ...atTwoGateways('quorum_signer_approvals_recently_expired', '0x44'),
      ...atTwoGateways('quorum_signer_approvals_pending', '2x44'),
    },
  },
  QuorumUnrecordedDebit: {
    fires: inToken('quorum_signer_recent_unrecorded_debits', '0x4 1x40'),
    at: '2m',
    labels: { consortium: 'demo', organization: 'alpha', account: '0xab', token: '0xc0' },
    summary: 'The signer has no record of debits from account 0xab of alpha in token 0xc0: 1',
    quiet: {
      ...inToken('quorum_signer_recent_unrecorded_debits', '0x44'),
      ...inToken('quorum_signer_recent_unexplained_debits', '1x44'),
    },
  },
  QuorumUnexplainedDebit: {
    fires: inToken('quorum_signer_recent_unexplained_debits', '0x4 1x40'),
    at: '2m',
    labels: { consortium: 'demo', organization: 'alpha', account: '0xab', token: '0xc0' },
    summary: 'The balance of account 0xab of alpha in token 0xc0 fell without a transfer',
    quiet: inToken('quorum_signer_recent_unexplained_debits', '0x44'),
  },
  QuorumStatementsNearlyFull: {
    fires: atTwoGateways('quorum_signer_statement_size_ratio', '0.85x44'),
    at: '7m',
    labels: { consortium: 'demo', organization: 'alpha' },
    summary: 'Statements of alpha use 85% of their size limit',
    quiet: atTwoGateways('quorum_signer_statement_size_ratio', '0.6x44'),
  },
  QuorumStatementLagging: {
    fires: {
      ...inToken('quorum_signer_statement_lag_seconds', '0+15x60'),
      ...atTwoGateways('quorum_signer_statement_lag_seconds', '1x60', ',token="native"'),
    },
    at: '12m',
    labels: { consortium: 'demo', organization: 'alpha' },
    summary: 'Statements of alpha are 12m 0s behind the chain',
    quiet: inToken('quorum_signer_statement_lag_seconds', '1x16 0+15x44'),
  },
  QuorumDatabaseDown: {
    fires: { [`quorum_signer_database_up{${nodeLabels}}`]: '1x4 0x40' },
    at: '5m',
    labels,
    summary: 'Node alpha-member of alpha cannot reach the signer’s database',
    quiet: { [`quorum_signer_database_up{${nodeLabels}}`]: '1x4 0x2 1x40' },
  },
};
