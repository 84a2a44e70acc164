import { type Alert, node, oncePerObject } from './alert.ts';

/** Excludes an observer that reads old blocks: it indexes more than two seconds of chain per second. */
const UNLESS_REPLAYING = 'unless on (consortium, organization, node) rate(quorum_ledger_block_seconds_sum[5m]) > 2';

export const chainAlerts: readonly Alert[] = [
  {
    name: 'QuorumChainStalled',
    severity: 'critical',
    group: 'consensus',
    // The `unless` clauses allow for slow chains, whose request timeout or empty block period is minutes long.
    // The last one allows for a first sync, in which the newest block is old but gets younger quickly.
    expr: '(time() - max by (consortium) (quorum_node_block_timestamp_seconds) > 60) unless on (consortium) (time() - max by (consortium) (quorum_node_block_timestamp_seconds) < 5 * max by (consortium) (quorum_consortium_request_timeout_seconds)) unless on (consortium) (time() - max by (consortium) (quorum_node_block_timestamp_seconds) < max by (consortium) (quorum_consortium_fresh_block_seconds)) unless on (consortium) (delta(quorum_node_block_timestamp_seconds[1m]) > 120 and topk by (consortium) (1, quorum_node_block_timestamp_seconds))',
    for: '15s',
    summary: 'The chain of %WHERE% has stalled: the last block is {{ $value | humanizeDuration }} old',
    description:
      'No node of the consortium has a recent block. The threshold is the longest of one minute, five request timeouts, and the time that the chain’s settings allow for a block when idle. With the recommended settings, one failed validator delays blocks only by seconds. A stall therefore means that fewer validators than the quorum ⌈2n/3⌉ are sealing, or that they cannot reach each other. If all validators run elsewhere, the nodes may instead have lost their peers.',
    diagnostics: [
      'kubectl quorum status',
      'quorum_node_block_timestamp_seconds',
      'quorum_door_node_up',
      'kubectl get quorumnodes -A -o wide',
    ],
    remediation:
      'Restore the failed validators first. See [BlocksStale](../BlocksStale.md). Block production resumes within two round timeouts after the last one returns.\n\nRestart a running validator only as [ChainHalted](../ChainHalted.md) describes.\n\nOn a [member of a network that others run](../../join-network.md), check the bridge nodes first.',
  },
  {
    name: 'QuorumRoundChangesRising',
    severity: 'warning',
    group: 'consensus',
    expr: `max by (consortium) (rate(quorum_ledger_round_changes_total[2m]) * 60 ${UNLESS_REPLAYING}) > 1`,
    for: '1m',
    summary: 'Frequent round changes in %WHERE%: {{ $value | printf "%.1f" }} per minute',
    description:
      'Consensus has more than one round change per minute. Each one delays a block by a request timeout. A validator is down or slow, or messages between validators are being lost.',
    diagnostics: [
      'kubectl quorum query consensus --since 1h …',
      'increase(quorum_ledger_missed_turns_total[10m])',
      'rate(p2p_egress_istanbul_100_0x15_packets[5m])',
    ],
    remediation:
      'Find the validator in the alert [QuorumProposerMissesTurns](QuorumProposerMissesTurns.md). If that alert names several validators in turn, check the network between them for latency, packet loss or a changed NetworkPolicy.',
  },
  {
    name: 'QuorumProposerMissesTurns',
    severity: 'warning',
    group: 'consensus',
    expr: `max by (consortium, validator, member) (increase(quorum_ledger_missed_turns_total[5m]) ${UNLESS_REPLAYING}) > 2`,
    for: '0s',
    summary: 'Validator {{ $labels.member }} ({{ $labels.validator }}) of %WHERE% is missing its turns to propose',
    description:
      'A validator missed more than two turns to propose a block in five minutes. Other validators proposed those blocks in later rounds.',
    diagnostics: [
      'kubectl describe quorumnode {{ member }}',
      'quorum_node_sealed_blocks',
      'kubectl quorum query consensus --since 15m …',
    ],
    remediation:
      'Check that the validator is running, has peers ([NoPeers](../NoPeers.md)) and follows the chain head ([BlocksStale](../BlocksStale.md)). If another organization runs it, notify that organization. Do not stop any other validator until it recovers.',
  },
  {
    name: 'QuorumValidatorSetDiffers',
    severity: 'critical',
    group: 'consensus',
    expr: 'max by (consortium, validator, member, difference) (quorum_ledger_validator_difference) == 1',
    for: '5m',
    summary:
      'The validator set of %WHERE% differs from the spec: {{ $labels.member }} ({{ $labels.validator }}) is {{ $labels.difference }}',
    description:
      'The validator set on the chain differs from the set that the Consortium declares. An `undeclared` validator is only on the chain, and a `missing` validator is only in the Consortium. A difference is expected while a vote is in progress.',
    diagnostics: [
      'kubectl get consortium -o yaml',
      'kubectl quorum query consensus --since 1d …',
      '{program="ledger"} | json | event=~"vote|validator_.*"',
    ],
    remediation:
      'If no vote is in progress, check the `vote` events in the ledger log to see who voted. Treat an unknown validator as a security incident: a party that controls more than a third of the set can halt the chain. To vote it out, see [RemovalNeedsConfirmation](../RemovalNeedsConfirmation.md). If a contract selects the validators, see [SelectedByContract](../SelectedByContract.md).',
  },
  {
    name: 'QuorumSealingAtQuorum',
    severity: 'critical',
    group: 'consensus',
    // Under the sticky proposer policy, a healthy chain has one proposer. A syncing node reports past outages.
    expr: '(min by (consortium) (quorum_ledger_sealing_validators > 1 unless delta(quorum_ledger_block_timestamp_seconds[1m]) > 120) <= max by (consortium) (quorum_ledger_quorum_validators)) and max by (consortium) (quorum_ledger_validators) > max by (consortium) (quorum_ledger_quorum_validators)',
    for: '15s',
    summary: 'Only {{ $value }} validators of %WHERE% are sealing: the chain cannot tolerate another failure',
    description:
      'The number of sealing validators is at or below the quorum ⌈2n/3⌉. A validator counts as sealing if it proposed a block in its last three turns. The chain halts if another one fails.',
    diagnostics: ['quorum_ledger_sealing_validators', 'quorum_node_sealed_blocks == 0', 'kubectl quorum status'],
    remediation:
      'Restore the validators that are not sealing. Do not stop nodes or start a rollout. The rollout lock holds back pending restarts automatically.',
  },
  {
    name: 'QuorumTransitionLacking',
    severity: 'critical',
    group: 'consensus',
    expr: 'max by (consortium, reason) (quorum_condition{kind="Consortium",type="TransitionReady",reason=~"TransitionImminent|TransitionMissed"}) == 0',
    for: '0s',
    summary: 'Some nodes of consortium {{ $labels.consortium }} lack an imminent or past transition',
    description:
      'Some nodes are not configured with a transition, which changes the chain’s settings at a given block. That block has passed, or is due before a rollout can finish. The chain halts at that block unless a quorum of validators has the transition.',
    diagnostics: ['kubectl describe consortium {{ consortium }}', 'kubectl quorum rollout status'],
    remediation:
      'Find the affected nodes in the Consortium’s `TransitionReady` condition. Then follow [TransitionImminent](../TransitionImminent.md) or [TransitionMissed](../TransitionMissed.md).',
  },
  {
    name: 'QuorumPeerLost',
    severity: 'warning',
    group: 'network',
    expr: 'quorum_node_peer_connected == 0',
    for: '5m',
    summary: `Node ${node} is disconnected from peer {{ $labels.peer }} of {{ $labels.peer_organization }}`,
    description: 'A node has had no connection to a peer in the member directory for five minutes.',
    diagnostics: ['kubectl quorum query connections --since 1h …', 'quorum_node_peers'],
    remediation:
      'If all nodes lost the same peer, that peer is down or unreachable. Notify its organization. If one node lost many peers, see [NoPeers](../NoPeers.md).',
  },
  {
    name: 'QuorumPeerUnknown',
    severity: 'critical',
    group: 'network',
    expr: 'quorum_node_unknown_peers > 0',
    for: '1m',
    summary: `Node ${node} is connected to {{ $value }} peers that are not in the member directory`,
    description:
      'A node is connected to a peer that the Consortium does not list. Nodes accept only peers whose public keys are on their allowlist. Either a member has just left, or the allowlist was edited manually.',
    diagnostics: [
      '{program="ledger"} | json | event="peer_connected" | member=""',
      'kubectl quorum query connections --since 1h …',
    ],
    remediation:
      'Find the peer’s address in the `peer_connected` event. The operator disconnects a peer when it leaves the member directory. For any other peer, follow [PeerUnknown](../PeerUnknown.md), and find out why it was admitted.',
  },
  {
    name: 'QuorumNodeBehind',
    severity: 'warning',
    group: 'network',
    expr: 'max by (consortium) (quorum_node_block) - on (consortium) group_right () quorum_node_block > 10',
    for: '2m',
    summary: `Node ${node} is {{ $value }} blocks behind`,
    description: 'A node is more than 10 blocks behind the highest node of the consortium.',
    diagnostics: ['quorum_node_syncing', 'quorum_node_peers', 'chain_head_block'],
    remediation:
      'After downtime, a node catches up at a few hundred blocks per second. If the lag does not decrease, check the node’s peers and free disk space, and search its log for `bad block`. See [BlocksStale](../BlocksStale.md).',
  },
  {
    name: 'QuorumNodeDown',
    severity: 'critical',
    group: 'network',
    expr: 'quorum_door_node_up == 0',
    for: '2m',
    summary: `geth on node ${node} is not responding`,
    description: 'geth has not responded to the gateway in its pod for two minutes.',
    diagnostics: ['kubectl describe pod {{ node }}-0', 'kubectl logs {{ node }}-0 -c geth'],
    remediation:
      'Check the exit code of the `geth` container:\n\n- 112: Tessera was unreachable. See [TransactionManagerLost](../TransactionManagerLost.md).\n- 1: the configuration is invalid.\n- Any other code: see [ContainerFailing](../ContainerFailing.md).',
  },
  {
    name: 'QuorumNodeStoppedUngracefully',
    severity: 'warning',
    group: 'network',
    expr: oncePerObject('time() - quorum_container_failed_timestamp_seconds{container=~"geth|tessera"} < 900'),
    for: '0s',
    summary: `Container {{ $labels.container }} of ${node} exited with code {{ $labels.exit_code }}`,
    description:
      'A geth or Tessera container was killed, ran out of memory or crashed in the last 15 minutes. geth may have lost private state that was in memory. It loses no blocks with `gcMode: Archive`, the default.',
    diagnostics: [
      'kubectl describe pod {{ node }}-0',
      'quorum_condition{reason=~"UngracefulStop|HeadLost|HeadDiffers"}',
    ],
    remediation:
      'Follow [UngracefulStop](../UngracefulStop.md), which explains the exit codes.\n\nCompare the node’s head block with those of other nodes before you rely on its private state.',
  },
  {
    name: 'QuorumReorganization',
    severity: 'critical',
    group: 'consensus',
    // Blocks are replaced in the first seconds after a kill, so a node that was down for long returns with a count that
    // increase() never sees grow. The first clause catches that, unless Prometheus scraped nothing ten minutes ago and
    // the age of the count is unknown.
    expr: 'max by (consortium, organization, node) (chain_reorg_executes) > 0 unless max by (consortium, organization, node) (chain_reorg_executes offset 10m) > 0 and on () count(up offset 10m) > 0 or max by (consortium, organization, node) (increase(chain_reorg_executes[10m])) > 0 or max by (consortium, organization, node) (increase(quorum_ledger_reorganizations_total[10m])) > 0',
    for: '0s',
    summary: `Node ${node} replaced finalized blocks`,
    description:
      'A node replaced a block, although QBFT and IBFT blocks are final. Either a quorum of validators lost blocks at the same time (killed together without archive mode), or a validator key is sealing twice.',
    diagnostics: ['{program="ledger"} | json | event="reorganization"', 'kubectl quorum query consensus …'],
    remediation:
      '1. Pause business that depends on finality, such as accepting deposits, until you know the impact.\n2. Find the first replaced block in the `reorganization` event. Transactions in the replaced blocks may be lost.\n3. Check that no validator key is in use on two nodes.',
  },
];
