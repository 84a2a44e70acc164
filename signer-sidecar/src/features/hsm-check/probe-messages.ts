/** Messages between the check and the child processes that load the module. */

import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type {
  CheckConfig,
  CheckFinding,
  CheckStep,
  PinOutcome,
  TokenRole,
} from '@quorum-operator/common/contracts/signer-check.ts';

export interface TokenName {
  readonly label: string;
  readonly serial: string;
}

/** One process logs in to one token at most: some modules cache the objects of the previous user. */
export type ProbeTask =
  | { readonly kind: 'load'; readonly modulePath: string }
  | { readonly kind: 'token'; readonly config: CheckConfig; readonly role: TokenRole; readonly token: TokenName };

export type ProbeEvent =
  /** A crash or hang after this event is attributed to this step. */
  | { readonly kind: 'begin'; readonly step: CheckStep; readonly call: string }
  | { readonly kind: 'finding'; readonly finding: CheckFinding }
  | { readonly kind: 'tokens'; readonly tokens: readonly TokenName[] }
  | { readonly kind: 'pin'; readonly outcome: PinOutcome }
  | { readonly kind: 'done' };

export type Emit = (event: ProbeEvent) => void;

export interface Steps {
  begin(step: CheckStep, call: string): void;
  report(step: CheckStep, result: CheckFinding['result'], message: string, advice?: string): void;
}

export function stepsOf(emit: Emit, token?: TokenRole): Steps {
  return {
    begin: (step, call) => emit({ kind: 'begin', step, call }),
    report: (step, result, message, advice) =>
      emit({ kind: 'finding', finding: { step, ...(token && { token }), result, message, ...(advice && { advice }) } }),
  };
}

export function firstLineOf(error: unknown): string {
  return messageOf(error).split('\n')[0]!.replace(/\.$/, '');
}
