import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

export const logsRates: Control = {
  id: 'logs.rates',
  sentence: "Logs can be queried for each account's rate of public and private transactions.",
  enforcedBy: "The ledger observer in the organization's gateways answers this query.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, { query: 'rates', series: 'quorum_ledger_transactions_total', at: 'observer' }),
  },
};
