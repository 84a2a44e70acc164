import { daysUntilFull, usableBytes } from '../volume-queries.ts';
import { type Board, C, CO, live, NODE } from './board.ts';

const VOLUME = '{{namespace}}/{{persistentvolumeclaim}}';
/** Only declared validators have a name. */
const VALIDATOR = '{{member}} {{validator}}';

export const network: Board = {
  uid: 'quorum-network',
  title: 'Quorum / Network',
  panels: [
    {
      title: 'Age of the last block',
      kind: 'stat',
      unit: 's',
      queries: {
        // The genesis block's timestamp is arbitrary, and often 0.
        [`time() - max by (consortium) (quorum_node_block_timestamp_seconds{${C}} and on (${NODE}) quorum_node_block > 0)`]:
          '{{consortium}}',
      },
    },
    {
      title: 'Sealing validators and quorum',
      queries: {
        [`min by (consortium) (quorum_ledger_sealing_validators{${C}})`]: '{{consortium}} sealing',
        [`max by (consortium) (quorum_ledger_quorum_validators{${C}})`]: '{{consortium}} quorum',
        [`max by (consortium) (quorum_ledger_validators{${C}})`]: '{{consortium}} total',
      },
    },
    {
      title: 'Blocks by proposer',
      unit: 'cpm',
      queries: {
        // Raft blocks name no proposer.
        [`max by (consortium, member, validator) (${live(`rate(quorum_ledger_blocks_total{${C},validator!~"0x0+"}[5m]) * 60`)})`]:
          VALIDATOR,
      },
    },
    {
      title: 'Missed proposer turns (5 minutes)',
      queries: {
        [`max by (consortium, member, validator) (${live(`increase(quorum_ledger_missed_turns_total{${C}}[5m])`)})`]:
          VALIDATOR,
      },
    },
    {
      title: 'Round changes per minute',
      queries: {
        [`max by (consortium) (${live(`rate(quorum_ledger_round_changes_total{${C}}[5m]) * 60`)})`]: '{{consortium}}',
      },
    },
    {
      title: 'Block interval (p90)',
      unit: 's',
      queries: {
        [`histogram_quantile(0.9, max by (consortium, le) (${live(`rate(quorum_ledger_block_seconds_bucket{${C}}[5m])`)}))`]:
          '{{consortium}} p90',
      },
    },
    {
      title: 'Transactions per second by kind',
      queries: {
        [`max by (consortium, kind) (${live(`rate(quorum_ledger_transactions_total{${C}}[5m])`)})`]:
          '{{consortium}} {{kind}}',
      },
    },
    {
      title: 'Top accounts by transactions per second',
      queries: {
        [`topk(10, max by (consortium, account, kind) (${live(`rate(quorum_ledger_account_transactions_total{${C}}[5m])`)}))`]:
          '{{account}} {{kind}}',
      },
    },
    {
      title: 'Contracts created (1 hour)',
      kind: 'stat',
      queries: {
        [`round(max by (consortium, kind) (increase(quorum_ledger_contracts_total{${C}}[1h])))`]:
          '{{consortium}} {{kind}}',
      },
    },
    {
      title: 'Next transition',
      queries: {
        [`max by (consortium) (quorum_transition_next_block{${C}}) - max by (consortium) (quorum_node_block{${C}})`]:
          '{{consortium}} blocks remaining',
        [`max by (consortium) (quorum_transition_next_missing_nodes{${C}})`]: '{{consortium}} nodes without it',
        [`max by (consortium) (quorum_transition_missing_nodes{${C}})`]:
          '{{consortium}} nodes that differ in any transition',
      },
    },
    {
      title: 'Undeclared or missing validators',
      kind: 'table',
      queries: {
        [`max by (consortium, validator, member, difference) (quorum_ledger_validator_difference{${C}})`]:
          '{{member}} {{difference}}',
      },
    },
    { title: 'Days until volumes are full', kind: 'stat', unit: 'none', queries: { [daysUntilFull(CO)]: VOLUME } },
    { title: 'Free space on volumes', unit: 'bytes', queries: { [usableBytes(CO)]: VOLUME } },
  ],
};
