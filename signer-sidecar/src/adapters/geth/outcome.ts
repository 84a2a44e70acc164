import {
  privacyEnhancementsDisabled,
  type RpcError,
  recipientUnavailable,
  transactionRejected,
} from '../../base/errors.ts';
import type { UpstreamResponse } from './chain.ts';
import { USE_PRICE_ZERO } from './node-advice.ts';

export type Outcome =
  /** The node has the transaction. `known` is true if it had it before this call. */
  | { kind: 'accepted'; known: boolean }
  /** Another transaction has its nonce: mined (too low), or in the pool (underpriced). */
  | { kind: 'taken'; message: string }
  /** A temporary failure, such as a full pool. The transaction is sent again later. */
  | { kind: 'later'; message: string }
  /** The node will never accept this transaction. `forSender` has a private revert reason: neither store nor log it. */
  | { kind: 'refused'; message: string; forSender?: string };

/** GoQuorum's refusal of a `privacyFlag` other than 0. */
export const ENHANCEMENTS_DISABLED = /^PrivacyEnhancements are disabled/;

const REVERTED = 'execution reverted';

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
        'gas uint64 overflow|ether value is not supported|cannot send transaction from this node',
      'i',
    ),
    'refused',
  ],
];

/** Unknown errors count as `later`: the transaction is resent, and the error is logged and counted. */
export function outcomeOf(response: UpstreamResponse): Outcome {
  return outcome(response, 'later');
}

/**
 * For a private transaction, unknown errors count as `refused`. They come from Tessera, which geth calls before the
 * transaction enters the pool.
 */
export function privateOutcomeOf(response: UpstreamResponse): Outcome {
  const found = outcome(response, 'refused');
  if (found.kind === 'accepted' || !found.message.startsWith(`${REVERTED}:`)) return found;
  return { ...found, message: REVERTED, ...(found.kind === 'refused' && { forSender: found.message }) };
}

function outcome(response: UpstreamResponse, otherwise: 'later' | 'refused'): Outcome {
  if (!('error' in response)) return { kind: 'accepted', known: false };
  const { message } = response.error;
  const kind = patterns.find(([pattern]) => pattern.test(message))?.[1] ?? otherwise;
  if (kind === 'accepted') return { kind, known: true };
  return { kind: kind === 'refused' && response.unsure ? 'later' : kind, message };
}

/**
 * Tessera errors as geth passes them on: 410 if a recipient does not respond, 404 if no known peer has its key (which
 * also follows a 410), and 500 if the recipient refused the payload.
 */
const RECIPIENT_UNAVAILABLE =
  /\b410 status|Recipient not found for key|Unable to push payload to recipient|Connection error while communicating with/i;

/** Uses GoQuorum's exact message. */
export function gasPriceNotZero(): RpcError {
  const error = transactionRejected('Gas price not 0', USE_PRICE_ZERO);
  error.data.essential = true;
  return error;
}

/** Returns the client's error for a transaction that the node refused, and whose nonce was released. */
export function refusalError(message: string, isPrivate: boolean): RpcError {
  if (message === 'Gas price not 0') return gasPriceNotZero();
  if (ENHANCEMENTS_DISABLED.test(message)) return privacyEnhancementsDisabled(message);
  if (isPrivate && RECIPIENT_UNAVAILABLE.test(message)) return recipientUnavailable(message);
  return transactionRejected(message, 'The node rejected the transaction. Its nonce was released.');
}
