import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

export const logsNodes: Control = {
  id: 'logs.nodes',
  sentence: 'Logs can be queried for the active GoQuorum and Tessera nodes.',
  enforcedBy: "The ledger observer in the organization's gateways answers this query.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, { query: 'nodes', series: 'quorum_node_block', at: 'gateways' }),
  },
};
