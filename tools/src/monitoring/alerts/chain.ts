import { type Alert, node } from './alert.ts';

export const chainAlerts: readonly Alert[] = [
  {
    name: 'QuorumChainStalled',
    severity: 'critical',
    group: 'consensus',
    // chains whose blocks come in minutes have time-outs of minutes, or an empty period that long
    expr: '(time() - max by (consortium) (quorum_node_block_timestamp_seconds) > 60) unless on (consortium) (time() - max by (consortium) (quorum_node_block_timestamp_seconds) < 5 * max by (consortium) (quorum_consortium_request_timeout_seconds)) unless on (consortium) (time() - max by (consortium) (quorum_node_block_timestamp_seconds) < max by (consortium) (quorum_consortium_fresh_block_seconds))',
    for: '15s',
    summary: 'The chain of %WHERE% makes no blocks: the last one is {{ $value | humanizeDuration }} old',
    means:
      'No node of the consortium has a block younger than a minute, or than five request time-outs, or than an idle chain may take for a block by its settings, where these are longer. With the recommended settings one dead validator costs seconds, so fewer validators seal than the quorum ⌈2n/3⌉, or all of them are cut off from each other.',
    see: [
      'kubectl quorum status',
      'quorum_node_block_timestamp_seconds',
      'quorum_door_node_up',
      'kubectl get quorumnodes -A -o wide',
    ],
    todo: 'Bring back the validators that are down, before anything else; see [BlocksStale](../BlocksStale.md). Blocks come again by themselves within two round time-outs of the last one that returns. Do not restart the validators that run: they would forget what they agreed on.',
  },
  {
    name: 'QuorumRoundChangesRising',
    severity: 'warning',
    group: 'consensus',
    expr: 'max by (consortium) (rate(quorum_ledger_round_changes_total[2m]) * 60) > 1',
    for: '1m',
    summary: 'Rounds are given up in %WHERE%: {{ $value | printf "%.1f" }} a minute',
    means:
      'Blocks are made in a later round than the first, which costs a request time-out each. A validator is down or slow, or messages between validators are lost.',
    see: [
      'kubectl quorum query consensus --since 1h …',
      'increase(quorum_ledger_missed_turns_total[10m])',
      'rate(p2p_egress_istanbul_100_0x15_packets[5m])',
    ],
    todo: 'The alert QuorumProposerMissesTurns names the validator. If it names several in turn, look at the network between them: delay, loss, a NetworkPolicy that changed.',
  },
  {
    name: 'QuorumProposerMissesTurns',
    severity: 'warning',
    group: 'consensus',
    expr: 'max by (consortium, validator, member) (increase(quorum_ledger_missed_turns_total[5m])) > 2',
    for: '0s',
    summary: 'Validator {{ $labels.member }} ({{ $labels.validator }}) of %WHERE% lets its turns to propose go by',
    means:
      'It was this validator’s turn, and the block was made by another one in a later round, several times within five minutes.',
    see: [
      'kubectl describe quorumnode {{ member }}',
      'quorum_node_sealed_blocks',
      'kubectl quorum query consensus --since 15m …',
    ],
    todo: 'Look at the node that is named: does it run, has it peers ([NoPeers](../NoPeers.md)), does it follow the head ([BlocksStale](../BlocksStale.md))? If it belongs to another organization, tell that one. No other validator may be stopped meanwhile.',
  },
  {
    name: 'QuorumValidatorSetDiffers',
    severity: 'critical',
    group: 'consensus',
    expr: 'max by (consortium, validator, member, difference) (quorum_ledger_validator_difference) == 1',
    for: '5m',
    summary:
      'Validator {{ $labels.member }} ({{ $labels.validator }}) of %WHERE% is {{ $labels.difference }} in the set of the chain',
    means:
      'The set of validators that seals is another one than the Consortium declares. `undeclared`: it seals and is not declared. `missing`: it is declared and not in the set. While a vote is under way that is so for a time.',
    see: [
      'kubectl get consortium -o yaml',
      'kubectl quorum query consensus --since 1d …',
      '{program="ledger"} | json | event=~"vote|validator_.*"',
    ],
    todo: 'If no vote is under way: who voted is in the ledger’s events `vote`. An undeclared validator that nobody knows is an incident: more than a third of the set in one hand can halt the chain. How it is voted out: [RemovalNeedsConfirmation](../RemovalNeedsConfirmation.md).',
  },
  {
    name: 'QuorumSealingAtQuorum',
    severity: 'critical',
    group: 'consensus',
    expr: '(min by (consortium) (quorum_ledger_sealing_validators) <= max by (consortium) (quorum_ledger_quorum_validators)) and max by (consortium) (quorum_ledger_validators) > max by (consortium) (quorum_ledger_quorum_validators)',
    for: '15s',
    summary: 'Only {{ $value }} validators of %WHERE% seal: the chain stands still when one more is lost',
    means:
      'As many validators as the quorum ⌈2n/3⌉, or fewer, proposed a block in their last three turns. There is nothing to spare.',
    see: ['quorum_ledger_sealing_validators', 'quorum_node_sealed_blocks == 0', 'kubectl quorum status'],
    todo: 'Bring back those that do not seal. Stop nothing, roll out nothing; the roll-out lock holds back by itself.',
  },
  {
    name: 'QuorumTransitionLacking',
    severity: 'critical',
    group: 'consensus',
    expr: 'max by (consortium, reason) (quorum_condition{kind="Consortium",type="TransitionReady",reason=~"TransitionImminent|TransitionMissed"}) == 0',
    for: '0s',
    summary: 'Not every node of consortium {{ $labels.consortium }} has a transition that is near or past',
    means:
      'Settings of the chain change at a block that is nearer than a roll-out takes, or has come, and not every node has them. Without a quorum that has them the chain stands still there.',
    see: ['kubectl describe consortium {{ consortium }}', 'kubectl quorum rollout status'],
    todo: 'The condition TransitionReady names who lacks it: see [TransitionImminent](../TransitionImminent.md) and [TransitionMissed](../TransitionMissed.md).',
  },
  {
    name: 'QuorumPeerLost',
    severity: 'warning',
    group: 'network',
    expr: 'quorum_node_peer_connected == 0',
    for: '5m',
    summary: `Node ${node} has lost its peer {{ $labels.peer }} of {{ $labels.peer_organization }}`,
    means: 'A member of the network is in the directory, and this node has had no connection to it for five minutes.',
    see: ['kubectl quorum query connections --since 1h …', 'quorum_node_peers'],
    todo: 'If all nodes lost the same peer, that one is down or cut off: tell its organization. If one node lost many, see [NoPeers](../NoPeers.md).',
  },
  {
    name: 'QuorumPeerUnknown',
    severity: 'critical',
    group: 'network',
    expr: 'quorum_node_unknown_peers > 0',
    for: '1m',
    summary: `Node ${node} is connected to {{ $value }} peers that are not in the member directory`,
    means:
      'Somebody takes part in the network whom no Consortium lists. Allowed peers are a list of public keys, so this should not happen: a member that just left, or a list that was changed by hand.',
    see: [
      '{program="ledger"} | json | event="peer_connected" | member=""',
      'kubectl quorum query connections --since 1h …',
    ],
    todo: 'The address is in the event. Ask whose key it is; end the connection by restarting nothing: the operator removes peers that are not listed.',
  },
  {
    name: 'QuorumNodeBehind',
    severity: 'warning',
    group: 'network',
    expr: 'max by (consortium) (quorum_node_block) - on (consortium) group_right () quorum_node_block > 10',
    for: '2m',
    summary: `Node ${node} is {{ $value }} blocks behind`,
    means: 'Other nodes of the consortium have newer blocks, and this one does not catch up.',
    see: ['quorum_node_syncing', 'quorum_node_peers', 'chain_head_block'],
    todo: 'A node that was down catches up at some hundred blocks a second. If the number does not fall: does it have peers, is its disk full, does its log say `bad block`? See [BlocksStale](../BlocksStale.md).',
  },
  {
    name: 'QuorumNodeDown',
    severity: 'critical',
    group: 'network',
    expr: 'quorum_door_node_up == 0',
    for: '2m',
    summary: `geth of node ${node} does not answer`,
    means: 'The sidecar runs, and geth beside it has not answered for two minutes.',
    see: ['kubectl describe pod {{ node }}-0', 'kubectl logs {{ node }}-0 -c geth'],
    todo: 'Exit code 112: its transaction manager was away ([TransactionManagerLost](../TransactionManagerLost.md)). Exit code 1: configuration. Otherwise see [ContainerFailing](../ContainerFailing.md).',
  },
  {
    name: 'QuorumNodeStoppedUngracefully',
    severity: 'warning',
    group: 'network',
    expr: 'time() - quorum_container_failed_timestamp_seconds{container=~"geth|tessera"} < 900',
    for: '0s',
    summary: `{{ $labels.container }} of ${node} ended with exit code {{ $labels.exit_code }}`,
    means:
      'The process was killed, ran out of memory or crashed, in the last quarter of an hour. geth may have lost private state that was in memory; with archive mode, which we set, no blocks.',
    see: ['kubectl describe pod {{ node }}-0', 'quorum_condition{reason=~"UngracefulStop|HeadLost|HeadDiffers"}'],
    todo: '137: killed, mostly for memory; raise `spec.resources`. 112: the transaction manager was away. 2: a panic, its log says where. Compare its head with the others’ before you trust its private state.',
  },
  {
    name: 'QuorumReorganization',
    severity: 'critical',
    group: 'consensus',
    // Blocks are replaced in the first seconds after a kill: a node that was away for long comes back with a count that never grew. Where nothing at all was
    // scraped ten minutes ago, nobody knows when that was.
    expr: 'max by (consortium, organization, node) (chain_reorg_executes) > 0 unless max by (consortium, organization, node) (chain_reorg_executes offset 10m) > 0 and on () count(up offset 10m) > 0 or max by (consortium, organization, node) (increase(chain_reorg_executes[10m])) > 0 or max by (consortium, organization, node) (increase(quorum_ledger_reorganizations_total[10m])) > 0',
    for: '0s',
    summary: `Node ${node} replaced blocks that were final`,
    means:
      'With QBFT and IBFT a block is final. One was replaced: a quorum of validators lost blocks at once (killed together without archive mode), or a key seals twice.',
    see: ['{program="ledger"} | json | event="reorganization"', 'kubectl quorum query consensus …'],
    todo: 'Transactions of the blocks that are gone may be lost: the event says from which block on. Stop taking deposits or the like until you know. See that no validator key runs twice.',
  },
];
