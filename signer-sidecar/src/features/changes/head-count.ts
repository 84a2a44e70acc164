/** Counts the administrators whom a quorum can rely on. One whose sign-in lacks signer:admin cannot confirm. */
import type { Line } from '../../base/change-lines.ts';
import { tooFewAdministrators } from '../../base/errors.ts';
import { canConfirm } from '../users/admin-scopes.ts';
import { userText } from '../users/people.ts';
import type { Member } from './member-rows.ts';

const uncounted = (administrators: readonly Member[]): string[] =>
  administrators
    .filter((each) => !canConfirm(each))
    .map(
      (each) => `Administrator ${userText(each)} does not count until they sign in with the permission signer:admin.`,
    );

/** @throws RpcError too_few_administrators */
export function assertReachable(administrators: readonly Member[], required: number): void {
  const { length } = administrators.filter(canConfirm);
  if (length < required) throw tooFewAdministrators(required, length, uncounted(administrators));
}

/** Warns with `text` if the quorum would need all of these administrators. */
export function noSpareWarning(administrators: readonly Member[], required: number, text: string): Line[] {
  if (administrators.filter(canConfirm).length > required) return [];
  return [{ group: 'no_spare_administrator', text: [text, ...uncounted(administrators)].join(' ') }];
}
