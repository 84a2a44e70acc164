import { type Control, MAX_AGE } from '../control.ts';
import { verifyLedgerQuery } from './ledger.ts';

/** Builds the control for one ledger query. `notObserved` lists only the gaps that are specific to that query. */
function queryControl(
  ledgerQuery: Parameters<typeof verifyLedgerQuery>[2],
  { id, sentence, notObserved }: Pick<Control, 'id' | 'sentence' | 'notObserved'>,
): Control {
  return {
    id,
    sentence,
    enforcedBy: "The ledger observer in the organization's gateways answers this query.",
    notObserved: `The query itself: the control reads the gateway's metrics. ${notObserved}`,
    maxAgeSeconds: MAX_AGE.observation,
    verify: { Organization: (organization, observed) => verifyLedgerQuery(organization, observed, ledgerQuery) },
  };
}

export const logsAccounts = queryControl(
  { query: 'accounts', series: 'quorum_ledger_account_transactions_total', at: 'observer' },
  {
    id: 'logs.accounts',
    sentence: 'Logs can be queried for the accounts on the network.',
    notObserved: 'Whether any user has permission to run the query.',
  },
);

export const logsNodes = queryControl(
  { query: 'nodes', series: 'quorum_node_block', at: 'gateways' },
  {
    id: 'logs.nodes',
    sentence: 'Logs can be queried for the active GoQuorum and Tessera nodes.',
    notObserved: 'Whether the result includes every Tessera and the nodes outside this cluster.',
  },
);

export const logsRates = queryControl(
  { query: 'rates', series: 'quorum_ledger_transactions_total', at: 'observer' },
  {
    id: 'logs.rates',
    sentence: "Logs can be queried for each account's rate of public and private transactions.",
    notObserved: 'Whether the counts are complete, and how long they are kept.',
  },
);

export const logsContracts = queryControl(
  { query: 'contracts', series: 'quorum_ledger_contracts_total', at: 'observer' },
  {
    id: 'logs.contracts',
    sentence: 'Logs can be queried for the number of public contracts.',
    notObserved: 'Contracts that other contracts create, which are not counted.',
  },
);

export const logsConnections = queryControl(
  { query: 'connections', series: 'quorum_node_peers', at: 'gateways' },
  {
    id: 'logs.connections',
    sentence: 'Logs can be queried for connections to nodes and their metadata.',
    notObserved: 'The metadata of connections, and connections that have closed.',
  },
);

export const logsConsensus = queryControl(
  { query: 'consensus', series: 'quorum_ledger_blocks_total', at: 'observer' },
  {
    id: 'logs.consensus',
    sentence: 'Logs can be queried for the block rate, block proposers and consensus rounds.',
    notObserved: 'How long the history is kept.',
  },
);
