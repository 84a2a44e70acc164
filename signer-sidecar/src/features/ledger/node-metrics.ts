/** Metrics that every gateway exports about its own node, signing or not. geth has no metric for most of them. */

import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { Registry } from 'prom-client';
import type { StatusPoller } from '../../adapters/geth/status-poller.ts';
import { scrapedGauge } from '../../base/scraped-gauge.ts';

const gauges: { name: string; help: string; read: (status: NodeStatus) => number | undefined }[] = [
  { name: 'quorum_node_block', help: "Number of the node's head block.", read: ({ blockNumber }) => blockNumber },
  {
    name: 'quorum_node_block_timestamp_seconds',
    help: "Timestamp of the node's head block.",
    read: ({ blockTime }) => blockTime,
  },
  {
    name: 'quorum_node_validator',
    help: '1 when the node is in the validator set.',
    read: ({ isValidator }) => (isValidator === undefined ? undefined : Number(isValidator)),
  },
  {
    name: 'quorum_node_validators',
    help: 'Size of the validator set, as reported by the node.',
    read: ({ validators }) => validators?.length,
  },
  {
    name: 'quorum_node_sealed_blocks',
    help: 'Number of the last 100 blocks that this node proposed.',
    read: ({ sealers, address }) =>
      sealers === undefined || address === undefined ? undefined : (sealers[address] ?? 0),
  },
  {
    name: 'quorum_node_syncing',
    help: '1 while the node reports that it is syncing.',
    read: ({ syncing }) => (syncing === undefined ? undefined : Number(syncing)),
  },
];

/** Gauges are read at scrape time. They are absent while the node is down; see `quorum_door_node_up`. */
export function nodeMetrics(registry: Registry, status: StatusPoller): void {
  for (const { name, help, read } of gauges) {
    scrapedGauge(registry, name, help, async () => read(await status.get()));
  }
}
