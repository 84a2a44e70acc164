import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

/** A live query of the ledger observer. */
export const logsNodes: Control = {
  id: 'logs.nodes',
  sentence: 'Query: active ledger and transaction manager nodes.',
  enforcedBy: "The ledger observer in the organization's doors.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, { query: 'nodes', series: 'quorum_node_block', at: 'doors' }),
  },
};
