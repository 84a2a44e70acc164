import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

export const logsConsensus: Control = {
  id: 'logs.consensus',
  sentence: 'Logs can be queried for the block rate, block proposers and consensus rounds.',
  enforcedBy: "The ledger observer in the organization's gateways answers this query.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, { query: 'consensus', series: 'quorum_ledger_blocks_total', at: 'observer' }),
  },
};
