import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

export const logsContracts: Control = {
  id: 'logs.contracts',
  sentence: 'Logs can be queried for the number of public contracts.',
  enforcedBy: "The ledger observer in the organization's gateways answers this query.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, {
        query: 'contracts',
        series: 'quorum_ledger_contracts_total',
        at: 'observer',
      }),
  },
};
