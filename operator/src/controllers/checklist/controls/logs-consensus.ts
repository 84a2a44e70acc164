import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

/** A live query of the ledger observer. */
export const logsConsensus: Control = {
  id: 'logs.consensus',
  sentence: 'Query: rate and source of blocks, rounds.',
  enforcedBy: "The ledger observer in the organization's doors.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, { query: 'consensus', series: 'quorum_ledger_blocks_total', at: 'observer' }),
  },
};
