import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

export const logsAccounts: Control = {
  id: 'logs.accounts',
  sentence: 'Logs can be queried for the accounts on the network.',
  enforcedBy: "The ledger observer in the organization's gateways answers this query.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, {
        query: 'accounts',
        series: 'quorum_ledger_account_transactions_total',
        at: 'observer',
      }),
  },
};
