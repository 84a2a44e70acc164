import { AGE, type Control } from '../control.ts';
import { ledgerAnswers } from './ledger.ts';

export const logsConnections: Control = {
  id: 'logs.connections',
  sentence: 'Logs can be queried for connections to nodes and their metadata.',
  enforcedBy: "The ledger observer in the organization's gateways answers this query.",
  maxAgeSeconds: AGE.look,
  verify: {
    Organization: (organization, seen) =>
      ledgerAnswers(organization, seen, { query: 'connections', series: 'quorum_node_peers', at: 'gateways' }),
  },
};
