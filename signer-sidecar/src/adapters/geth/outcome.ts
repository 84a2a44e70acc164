/** What a node's answer to eth_sendRawTransaction means for the transaction and its nonce. */
import type { UpstreamAnswer } from './upstream.ts';

export type Outcome =
  /** The node has it. `known`: it had it already. */
  | { kind: 'accepted'; known: boolean }
  /** Another transaction has its nonce: mined (too low), or in the pool (underpriced). */
  | { kind: 'taken'; message: string }
  /** Not now: the pool is full, the node has a problem of its own. It is sent again later. */
  | { kind: 'later'; message: string }
  /** Never, as it is. */
  | { kind: 'refused'; message: string };

/** GoQuorum's refusal of a `privacyFlag` other than 0. */
export const ENHANCEMENTS_DISABLED = /^PrivacyEnhancements are disabled/;

const patterns: [RegExp, Outcome['kind']][] = [
  // GoQuorum simulates a transaction with a privacyFlag. The contract's revert reason can match any pattern below.
  [/^execution reverted/, 'refused'],
  [/already known|known transaction|already imported|already in mempool/i, 'accepted'],
  [/nonce too low|replacement transaction underpriced|replacement underpriced/i, 'taken'],
  [/pool is full|txpool|transaction pool|timeout|timed out|did not answer|not synced|syncing/i, 'later'],
  [
    new RegExp(
      'gas price not 0|exceeds block gas limit|intrinsic gas too low|insufficient funds|oversized data|' +
        'replay-protected|type not supported|less than block base fee|priority fee|gas limit reached|exceeds the configured cap|' +
        'invalid sender|invalid chain id|negative value|does not have permission|not authorized|underpriced|rlp|max initcode|' +
        'gas uint64 overflow|ether value is not supported',
      'i',
    ),
    'refused',
  ],
];

/** Unknown words count as `later`: the transaction stays, is sent again, and its error is seen in metrics and log. */
export function outcomeOf(answer: UpstreamAnswer): Outcome {
  return outcome(answer, 'later');
}

/**
 * For a private transaction unknown words count as `refused`: they are the transaction manager's, which is asked before
 * the transaction gets into any pool.
 */
export function privateOutcomeOf(answer: UpstreamAnswer): Outcome {
  return outcome(answer, 'refused');
}

function outcome(answer: UpstreamAnswer, otherwise: 'later' | 'refused'): Outcome {
  if (!('error' in answer)) return { kind: 'accepted', known: false };
  const { message } = answer.error;
  const kind = patterns.find(([pattern]) => pattern.test(message))?.[1] ?? otherwise;
  if (kind === 'accepted') return { kind, known: true };
  return { kind: kind === 'refused' && answer.unsure ? 'later' : kind, message };
}
