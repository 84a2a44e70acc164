import { GatewayError, problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';

/** What a user does who has lost their signing password, by the profile's `passwordReset`. */
export const LOST_PASSWORD: Record<NonNullable<Schemas['Caller']['passwordReset']>, string> = {
  invitation: 'If you have lost your password, ask an administrator to invite you again.',
  recovery:
    'If you have lost your password, too few other administrators are left to confirm a new invitation. One of them runs “kubectl quorum signer recover”, which takes three days, and then invites you again.',
  init: 'You are the only administrator, so nobody can invite you again. If you have lost your password, have your provider set a new PIN at the device that holds your keys, unless you know the current one. Then run “kubectl quorum signer init --force” with your own sign-in and that PIN, and invite all users again.',
};

/** Rethrows a refusal. The page leaves out the gateway's own advice where it names a command. */
export function explainLostPassword(error: unknown): never {
  const problem = problemOf(error);
  const advice = LOST_PASSWORD[problem?.passwordReset as keyof typeof LOST_PASSWORD];
  if (advice === undefined) throw error;
  throw new GatewayError({ ...problem!, title: `The password is wrong. ${advice}`, action: '' });
}
