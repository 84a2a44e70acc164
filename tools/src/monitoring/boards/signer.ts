import { type Board, CO } from './board.ts';

export const signer: Board = {
  uid: 'quorum-signer',
  title: 'Quorum / Signer',
  panels: [
    {
      title: 'HSM, database',
      kind: 'stat',
      queries: {
        [`quorum_signer_hsm_ready{${CO}}`]: '{{node}} HSM',
        [`quorum_signer_database_up{${CO}}`]: '{{node}} database',
        [`quorum_signer_hsm_login_failing{${CO}}`]: '{{node}} login fails',
      },
    },
    {
      title: 'Passwords that opened nothing, a minute',
      queries: { [`sum by (node) (rate(quorum_signer_wrong_passwords_total{${CO}}[5m]) * 60)`]: '{{node}}' },
    },
    {
      title: 'Signatures a second',
      queries: {
        [`sum by (node, purpose, result) (rate(quorum_signer_signatures_total{${CO}}[5m]))`]:
          '{{node}} {{purpose}} {{result}}',
      },
    },
    {
      title: 'Time of a signature (95 %)',
      unit: 's',
      queries: {
        [`histogram_quantile(0.95, sum by (node, le) (rate(quorum_signer_signature_seconds_bucket{${CO}}[5m])))`]:
          '{{node}}',
      },
    },
    {
      title: 'Nonces given out and not mined',
      queries: { [`max by (account) (quorum_signer_nonce_gap{${CO}})`]: '{{account}}' },
    },
    {
      title: 'Age of the oldest open transaction',
      unit: 's',
      queries: { [`max by (account) (quorum_signer_oldest_open_seconds{${CO}})`]: '{{account}}' },
    },
    {
      title: 'Sent again, gaps filled',
      queries: {
        [`sum by (account) (increase(quorum_signer_resent_total{${CO}}[1h]))`]: '{{account}} sent again',
        [`sum by (account) (increase(quorum_signer_gaps_filled_total{${CO}}[1h]))`]: '{{account}} filled',
      },
    },
    {
      title: 'Refused by policy, a minute',
      queries: { [`sum by (rule) (rate(quorum_signer_policy_refusals_total{${CO}}[5m]) * 60)`]: '{{rule}}' },
    },
    {
      title: 'Refused for lack of scope, a minute',
      queries: {
        [`sum by (node, method) (rate(quorum_door_requests_total{${CO},result="denied"}[5m]) * 60)`]:
          '{{node}} {{method}}',
      },
    },
    {
      title: 'Audit log: entries a second, age of the last checkpoint, faults',
      queries: {
        [`sum by (organization) (rate(quorum_signer_audit_entries_total{${CO}}[5m]))`]: 'entries',
        [`time() - max by (organization) (quorum_signer_audit_last_checkpoint_timestamp_seconds{${CO}})`]: 'age',
        [`max by (organization) (quorum_signer_audit_faults{${CO}})`]: 'faults',
      },
    },
  ],
};
