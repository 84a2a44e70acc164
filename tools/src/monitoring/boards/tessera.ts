import { type Board, C, CO } from './board.ts';

export const tessera: Board = {
  uid: 'quorum-tessera',
  title: 'Quorum / Tessera',
  panels: [
    {
      title: 'Answers, is ready, has its database',
      kind: 'stat',
      queries: {
        [`quorum_tessera_up{${CO}}`]: '{{tessera}}',
        [`quorum_tessera_ready{${CO}}`]: '{{tessera}} ready',
        [`quorum_tessera_database_up{${CO}}`]: '{{tessera}} database',
      },
    },
    {
      title: 'Time of a request, by resource, as Tessera has it',
      unit: 'ms',
      queries: {
        [`max by (tessera, __name__) ({__name__=~"tessera_.+_average_time_ms",${CO}})`]: '{{tessera}} {{__name__}}',
      },
    },
    {
      title: 'Requests a second, by resource, as Tessera has it',
      queries: {
        [`max by (tessera, __name__) ({__name__=~"tessera_.+_requests_per_seconds",${CO}})`]:
          '{{tessera}} {{__name__}}',
      },
    },
    {
      title: 'Peers that cannot be reached',
      kind: 'table',
      queries: { [`quorum_tessera_peer_up{${CO}} == 0`]: '{{tessera}} – {{peer}}' },
    },
    { title: 'Lines that are no metrics', queries: { [`tessera_metrics_lines_dropped{${CO}}`]: '{{tessera}}' } },
    {
      title: 'Private transactions a second',
      queries: { [`max by (kind) (rate(quorum_ledger_transactions_total{${C},kind="private"}[5m]))`]: '{{kind}}' },
    },
    {
      title: 'Private calls at doors, by result',
      queries: {
        [`sum by (node, method, result) (rate(quorum_door_requests_total{${CO},method=~"eth_sendRawPrivateTransaction|door_storePayload|door_holdsPayload"}[5m]))`]:
          '{{node}} {{method}} {{result}}',
      },
    },
  ],
};
