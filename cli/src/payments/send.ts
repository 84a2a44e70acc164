/** Sends a request that may sign a payment, and reports its outcome. Shared by `pay`, `call` and `approvals approve`. */

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { Accepting } from '@quorum-operator/common/contracts/acceptance.ts';
import { FINAL_REASONS, IDEMPOTENCY_KEY } from '@quorum-operator/common/contracts/payment-status.ts';
import { withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { payeeLabel } from '@quorum-operator/common/formats/former-payee.ts';
import type { ValuesOf } from '../base/command-line.ts';
import { wholeSeconds } from '../base/durations.ts';
import { printable, printableJson } from '../base/printable.ts';
import { ForeignResponseError, type GatewayClient, GatewayError, NoResponseError } from '../gateway/client.ts';
import { type proofOptions, withProof } from '../gateway/proof.ts';
import type { Terms, Transfer, Warning } from '../gateway/responses.ts';
import { amountOf, gasFeeOf } from './amounts.ts';
import { describeCall } from './call-text.ts';
import { partiesOf, withName } from './parties.ts';

export const EXIT = { mined: 0, refused: 1, awaiting_approval: 3, sent: 4, unknown: 5 } as const;

export const EXIT_HELP =
  '0 if the payment is mined and the funds moved, 1 if this run paid nothing, 3 if the payment waits for approval, 4 if it is sent but not mined yet, 5 if its outcome is unknown';

export const waitOption = {
  '--wait <DURATION>': ['How long to wait for the receipt, in seconds or with units, up to 1m', '30'],
} as const;

export const waitOf = (text: string): number => wholeSeconds('wait', text, 0, 60);

/** The payment may have been signed. */
export class UnknownOutcomeError extends Error {
  override name = 'UnknownOutcomeError';
}

export class WarningError extends Error {
  override name = 'WarningError';
  readonly warnings: readonly Warning[];

  constructor(warnings: readonly Warning[]) {
    super('this run sent nothing, because the payment has a warning and --fail-on-warning is set');
    this.warnings = warnings;
  }
}

const ATTEMPTS = 3;

const STATES: readonly Transfer['state'][] = ['mined', 'sent', 'awaiting_approval'];

/** The payment is mined, and repeating the request will not show whether it paid. */
const isUnconfirmed = (error: unknown): boolean =>
  error instanceof GatewayError && error.problem.outcome === 'unconfirmed';

/**
 * Repeats an idempotent request whose response is lost or is a server error.
 * @throws UnknownOutcomeError if no later response settles such an attempt. A refusal does not: the earlier attempt may
 * still be running, or the JWT may have expired since.
 */
export async function retried<Result>(send: () => Promise<Result>, pauseMs = 1_000): Promise<Result> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await send();
    } catch (error) {
      const isFinal = isUnconfirmed(error) || (error instanceof GatewayError && FINAL_REASONS.includes(error.reason));
      const status = error instanceof GatewayError || error instanceof ForeignResponseError ? error.status : undefined;
      const inDoubt = error instanceof NoResponseError || error instanceof ForeignResponseError || (status ?? 0) >= 500;
      if (isFinal || (attempt === 1 && !inDoubt)) throw error;
      // A repeated wrong password would count towards the user's lockout, even if a proxy's error page hides it.
      const isRefusal = status !== undefined && status < 500;
      if (isRefusal || attempt === ATTEMPTS) throw new UnknownOutcomeError(messageOf(error), { cause: error });
      await sleep(pauseMs * attempt);
    }
  }
}

export function untilSettled(send: () => Promise<Transfer>, pauseMs?: number): Promise<Transfer> {
  return retried(async () => {
    const transfer = await send();
    if (!STATES.includes(transfer?.state)) throw new ForeignResponseError(200);
    return transfer;
  }, pauseMs);
}

export interface RequestKey {
  readonly idempotencyKey: string;
  /** Whether this run generated the key. */
  readonly isNew: boolean;
}

/**
 * A generated key does not recognize a second run of the command, so the signer must look for one. That also holds when
 * the user repeats a printed key: the run that printed it may have been the second, and have lost the signer's doubt.
 */
const GENERATED = 'generated-';

export function requestKeyOf({ 'idempotency-key': chosen }: { 'idempotency-key': string | undefined }): RequestKey {
  const idempotencyKey = chosen ?? GENERATED + randomUUID();
  if (!IDEMPOTENCY_KEY.test(idempotencyKey))
    throw new Error('--idempotency-key: expected 1 to 200 visible ASCII characters');
  return { idempotencyKey, isNew: chosen === undefined };
}

/** Asks for the user's password if needed, and posts `body` until its outcome is known. */
export function sendOnce(
  values: ValuesOf<typeof proofOptions>,
  gateway: GatewayClient,
  path: string,
  body: { readonly wait: number },
  { idempotencyKey, isNew }: RequestKey,
  accepting: Accepting,
): Promise<Transfer> {
  return withProof(values, (proof) => {
    // Printed first, so that the user has the key even if this process is killed.
    if (isNew) process.stderr.write(`Idempotency key: ${idempotencyKey}\n`);
    const headers = { ...proof, 'idempotency-key': idempotencyKey };
    const keyGenerated = idempotencyKey.startsWith(GENERATED);
    return accepting((accept) =>
      untilSettled(() => gateway.call<Transfer>('POST', path, { ...body, keyGenerated, accept }, headers, body.wait)),
    );
  });
}

export interface ReportOptions {
  readonly output: 'text' | 'json';
  /** Absent for an approval, which is safe to repeat without a key. */
  readonly idempotencyKey?: string;
  readonly noun?: 'payment' | 'call';
}

/** Prints the outcome and returns the exit code. A refusal is thrown, after it is printed for `-o json`. */
export async function reportOutcome(
  sending: Promise<Transfer>,
  { output, idempotencyKey, noun = 'payment' }: ReportOptions,
): Promise<number> {
  const print = (value: object, text: string) =>
    process.stdout.write(output === 'json' ? printableJson({ ...value, idempotencyKey }) : text);
  const repeat = `To learn the outcome, repeat the command${idempotencyKey === undefined ? '' : ` with --idempotency-key=${idempotencyKey}`}`;
  try {
    const transfer = await sending;
    print(transfer, `${printable(describe(transfer))}\n${transfer.state === 'sent' ? `${repeat}\n` : ''}`);
    return EXIT[transfer.state];
  } catch (error) {
    if (isUnconfirmed(error)) {
      const { problem } = error as GatewayError;
      print({ ...problem, state: 'unknown' }, '');
      process.stderr.write(`kubectl quorum: ${printable(`${problem.title}. ${problem.action}`)}\n`);
      return EXIT.unknown;
    }
    if (error instanceof GatewayError) print({ ...error.problem, state: 'refused' }, '');
    if (error instanceof WarningError) print({ state: 'refused', reason: 'warning', warnings: error.warnings }, '');
    // A proxy can also fail the read that precedes sending, in a run that repeats one whose outcome is unknown.
    if (!(error instanceof UnknownOutcomeError || error instanceof ForeignResponseError)) throw error;
    print({ state: 'unknown', title: error.message }, '');
    process.stderr.write(`kubectl quorum: ${error.message}\nThe ${noun} may have been sent. ${repeat}\n`);
    return EXIT.unknown;
  }
}

/** Returns the amount, token, recipient and parties as a part of a sentence. */
export function describeTerms(terms: Terms & { readonly receiver?: string }): string {
  const parties = partiesOf(terms);
  const to = withName(terms.receiver, payeeLabel(terms)) ?? 'an unrecorded recipient';
  return `${withToken(amountOf(terms)!, terms.token)} to ${to}${parties ? ` (private for ${parties})` : ''}`;
}

function describe(transfer: Transfer): string {
  const { amount, token, operation, call } = transfer;
  if (call !== undefined && transfer.state !== 'awaiting_approval') {
    if (transfer.state === 'sent') return `Sent ${describeCall(call)}. Transaction ${transfer.hash} is not mined yet.`;
    const created = call.contractAddress ? ` The contract's address is ${call.contractAddress}.` : '';
    return `Mined ${describeCall(call)} in block ${transfer.blockNumber}, transaction ${transfer.hash}.${created}`;
  }
  const payment = call ? describeCall(call) : describeTerms(transfer);
  switch (transfer.state) {
    case 'mined': {
      const { received = amount, receivedText, blockNumber, hash } = transfer;
      const debit = transfer.debitedText ? ` The account was debited ${transfer.debitedText}.` : '';
      const gas = gasFeeOf(transfer) ? ` Gas cost ${gasFeeOf(transfer)}.` : '';
      const net = amountOf({ token, amount: received, amountText: receivedText });
      return `${operation === 'mint' ? 'Minted' : 'Paid'} ${payment}${blockNumber ? ` in block ${blockNumber}` : ''}, transaction ${hash}.${received === amount ? '' : ` The recipient received ${net}.`}${debit}${gas}`;
    }
    case 'sent':
      return `Sent ${operation === 'mint' ? 'the mint of ' : ''}${payment}. Transaction ${transfer.hash} is not mined yet.${transfer.nextStep ? ` ${transfer.nextStep}` : ''}`;
    case 'awaiting_approval': {
      const { id, approvers, required, expiresAt, blocked, nextStep } = transfer.approval;
      if (blocked !== undefined) {
        return `Request ${id} for ${payment} has ${approvers.length} of ${required.count} approvals, and is blocked: ${blocked.message}. ${nextStep}`;
      }
      const subject = call ? payment.replace('the', 'The') : `The ${operation ?? 'payment'} of ${payment}`;
      return `${subject} waits for approval until ${expiresAt}, and has ${approvers.length} of ${required.count} approvals. A user with the role ${required.roles.join(' or ')} can run: kubectl quorum approvals approve ${id}`;
    }
  }
}
