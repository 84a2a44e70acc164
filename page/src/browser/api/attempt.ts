/** Sends a confirmed payment so that neither a repetition nor a reload pays it twice (ADR 0070). */
import { FINAL_REASONS } from '@quorum-operator/common/contracts/payment-status.ts';
import type { Api } from './client.ts';
import { isInDoubt, NoResponseError, problemOf } from './errors.ts';
import { type TabStore, tabStore } from './tab-store.ts';
import type { Schemas } from './types.ts';

export interface Attempt {
  readonly idempotencyKey: string;
  /** The dry run that the user sees. */
  readonly terms: Schemas['DryRun'];
  /** The reasons of the doubts that the user has accepted. */
  readonly accept?: Schemas['Transfer']['accept'];
}

/** Holds a user's attempt from just before it is sent until its outcome is known. */
export const openAttempt = ({ issuer, subject }: Schemas['Actor']): TabStore<Attempt> =>
  tabStore('attempt', issuer, subject);

export type Accepted = Schemas['TransferAnswer'] | Schemas['AwaitingApproval'];

export async function sendAttempt(api: Api, store: TabStore<Attempt>, attempt: Attempt): Promise<Accepted> {
  // The address and the base units of the dry run, because a payee's name and a token's decimals can change.
  const { account, receiver, token, amount, reference, sendReference, privateFor, privateFrom } = attempt.terms;
  const terms = { account, receiver, token, amount, reference, sendReference, privateFor, privateFrom };
  const { idempotencyKey, accept } = attempt;
  const body = { ...terms, accept, reviewedVersion: attempt.terms.policyVersion, keyGenerated: true, wait: 5 };
  await api.unlock();
  const isRepeated = store.read() !== undefined;
  // The user may have dismissed this attempt and started another while its response was under way.
  const close = () => store.read()?.idempotencyKey === idempotencyKey && store.clear();
  store.write(attempt);
  try {
    const result = await api.call('post', '/v1/transfers', { body, idempotencyKey, signs: true });
    if (!('state' in result && result.id)) throw new NoResponseError();
    close();
    return result;
  } catch (error) {
    // The refusal of a repetition says nothing about the first request, which may still be running.
    if (FINAL_REASONS.includes(problemOf(error)?.reason ?? '') || !(isRepeated || isInDoubt(error))) close();
    throw error;
  }
}
