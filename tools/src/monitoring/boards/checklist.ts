import { type Board, C } from './board.ts';

export const checklist: Board = {
  uid: 'quorum-checklist',
  title: 'Quorum / Checklist',
  panels: [
    {
      title: 'Verdicts of the controls',
      kind: 'stat',
      queries: { [`sum by (verdict) (quorum_control_verdict{${C}})`]: '{{verdict}}' },
    },
    {
      title: 'Controls that fail',
      kind: 'table',
      queries: {
        [`max by (control, scope) (quorum_control_verdict{${C},verdict="Fail"}) == 1`]: '{{control}} {{scope}}',
      },
    },
    {
      title: 'Controls that a person attested',
      kind: 'table',
      queries: {
        [`max by (control, scope) (quorum_control_verdict{${C},verdict="Attested"}) == 1`]: '{{control}} {{scope}}',
      },
    },
    {
      title: 'Resources that are not secure',
      kind: 'table',
      queries: { [`quorum_condition{${C},type="Secure"} == 0`]: '{{kind}} {{name}} {{reason}}' },
    },
    {
      title: 'Resources that are not Ready',
      kind: 'table',
      queries: { [`quorum_condition{${C},type="Ready"} < 1`]: '{{kind}} {{name}} {{reason}}' },
    },
    {
      title: 'Stalled: a person has to act',
      kind: 'table',
      queries: { [`quorum_condition{${C},type="Stalled"} == 1`]: '{{kind}} {{name}} {{reason}}' },
    },
    {
      title: 'Certificates: days left',
      kind: 'table',
      queries: { 'sort(quorum_certificate_not_after_seconds - time()) / 86400': '{{namespace}}/{{name}}' },
    },
    {
      title: 'Attestations: days left',
      kind: 'table',
      queries: { [`(quorum_attestation_not_after_seconds{${C}} - time()) / 86400`]: '{{control}} {{subject}}' },
    },
    {
      title: 'Backups: hours since the last good one',
      kind: 'table',
      queries: {
        [`(time() - quorum_backup_last_success_timestamp_seconds{${C}}) / 3600`]: '{{namespace}}/{{name}}',
      },
    },
    {
      title: 'Backups that fail, that no restore has proved',
      kind: 'table',
      queries: {
        [`quorum_backup_failing{${C}} == 1`]: '{{namespace}}/{{name}} fails',
        [`quorum_backup_last_verified{${C}} == 0`]: '{{namespace}}/{{name}} unproved',
      },
    },
    {
      title: 'Backups: size',
      unit: 'bytes',
      queries: { [`quorum_backup_last_size_bytes{${C}}`]: '{{namespace}}/{{name}}' },
    },
    {
      title: 'Ledger: observed by',
      kind: 'stat',
      queries: { [`sum by (organization) (quorum_ledger_leader{${C}})`]: '{{organization}}' },
    },
    {
      title: 'Ledger: blocks behind, to fill',
      queries: {
        [`max by (organization) (quorum_ledger_lag_blocks{${C}})`]: '{{organization}} behind',
        [`max by (organization) (quorum_ledger_fill_blocks{${C}})`]: '{{organization}} to fill',
      },
    },
    {
      title: 'Alerts',
      kind: 'table',
      queries: { 'ALERTS{alertname=~"Quorum.*",alertstate="firing"}': '{{alertname}}' },
    },
  ],
};
