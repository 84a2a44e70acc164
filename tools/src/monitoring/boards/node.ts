import { type Board, CO } from './board.ts';

export const node: Board = {
  uid: 'quorum-node',
  title: 'Quorum / Node',
  panels: [
    { title: 'Head', queries: { [`quorum_node_block{${CO}}`]: '{{node}}' } },
    { title: 'geth answers', kind: 'stat', queries: { [`quorum_door_node_up{${CO}}`]: '{{node}}' } },
    {
      title: 'Peers, and those nobody knows',
      queries: { [`quorum_node_peers{${CO}}`]: '{{node}}', [`quorum_node_unknown_peers{${CO}}`]: '{{node}} unknown' },
    },
    {
      title: 'Members that are not connected',
      kind: 'table',
      queries: { [`quorum_node_peer_connected{${CO}} == 0`]: '{{node}} – {{peer}}' },
    },
    { title: 'Blocks proposed of the last hundred', queries: { [`quorum_node_sealed_blocks{${CO}}`]: '{{node}}' } },
    {
      title: 'Transactions that wait',
      queries: { [`txpool_pending{${CO}}`]: '{{node}} pending', [`txpool_queued{${CO}}`]: '{{node}} queued' },
    },
    {
      title: 'Requests at the door, a second',
      queries: { [`sum by (node, result) (rate(quorum_door_requests_total{${CO}}[5m]))`]: '{{node}} {{result}}' },
    },
    {
      title: 'Time of a request (95 %)',
      unit: 's',
      queries: {
        [`histogram_quantile(0.95, sum by (node, le) (rate(quorum_door_request_seconds_bucket{${CO}}[5m])))`]:
          '{{node}}',
      },
    },
    {
      title: 'Round-change messages sent, a second',
      queries: { [`rate(p2p_egress_istanbul_100_0x15_packets{${CO}}[5m])`]: '{{node}}' },
    },
    { title: 'Memory of geth', unit: 'bytes', queries: { [`system_memory_used{${CO}}`]: '{{node}}' } },
    { title: 'Disk of chain data', unit: 'bytes', queries: { [`eth_db_chaindata_disk_size{${CO}}`]: '{{node}}' } },
    {
      title: 'Containers that failed',
      kind: 'table',
      queries: {
        [`time() - quorum_container_failed_timestamp_seconds{${CO}}`]: '{{node}} {{container}} {{exit_code}}',
      },
    },
  ],
};
