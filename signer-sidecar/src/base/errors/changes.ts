/** Errors of the administrator quorum. */
import type { ChangeView } from '@quorum-operator/common/contracts/changes.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { conflict, failed, forbidden, invalid } from './kinds.ts';
import { listedErrors } from './listed.ts';
import type { RpcError } from './rpc-error.ts';

const LIST = 'kubectl quorum signer changes';

export const confirmationRequired = ({ id, nextStep }: Pick<ChangeView, 'id' | 'nextStep'>): RpcError =>
  conflict(
    'confirmation_required',
    `nothing has changed yet: change ${id} waits for other administrators (kubectl quorum signer confirm)`,
    nextStep!,
    {
      changeId: id,
    },
  );

/** The request is led to a waiting change that its sender has to read first. */
export const alreadyRequested = (id: string): RpcError =>
  conflict(
    'confirmation_required',
    `nothing has changed yet: change ${id} already requests this, and your request does not count as a confirmation`,
    `Review and confirm that change (kubectl quorum signer confirm ${id}). To request other terms, reject it first.`,
    { changeId: id, counted: false },
  );

export const changeClosed = (state: ChangeView['state'] | 'outdated'): RpcError =>
  conflict(
    'change_closed',
    `the change is ${state}`,
    `Review the changes that wait now (${LIST}), or request it again.`,
    { state },
  );

export const changeRefused = (problem: string, action: string): RpcError => conflict('change_refused', problem, action);

export const selfServiceOff = (): RpcError =>
  conflict(
    'self_service_off',
    "the signer's payees can be changed only in spec.payees",
    'Ask the person who edits the HsmSigner to set spec.selfServicePayees. With the administrator quorum, that edit must be confirmed.',
  );

export const mayNotPropose = (): RpcError =>
  forbidden('not_a_payer', 'no policy lets you use an account', 'Ask a user who may pay to propose the payee.');

export function payeesRefused(errors: readonly FileProblem[]): RpcError {
  const [count, listed] = listedErrors(errors);
  return failed(
    'payees_refused',
    `the payees have ${count}; nothing was proposed`,
    'Resolve the errors, and try again.',
    listed,
  );
}

export const payeeConflict = (field: string): RpcError =>
  invalid(
    'payee_conflict',
    `${field}: the name is not usable, because spec.payees and the organization's own payees disagree about it`,
    'Have one of the two entries removed. kubectl quorum payees and GET /v1/payees list the conflicts.',
    { field },
  );

export const tooManyProposals = (problem: string, action: string): RpcError =>
  conflict('too_many_proposals', problem, action);

export const databaseNotAccepted = (): RpcError =>
  forbidden(
    'database_not_accepted',
    "the administrators have not accepted the signer's current database",
    `Ask them to confirm it (${LIST}). If too few of them can, start a recovery (kubectl quorum signer recover).`,
  );

export const accountNotConfirmed = (name: string): RpcError =>
  forbidden(
    'account_not_confirmed',
    `the administrators have not confirmed account ${name}`,
    `Ask them to confirm it (${LIST}).`,
  );

/** @param uncounted a sentence for each administrator who cannot confirm */
export const tooFewAdministrators = (required: number, count: number, uncounted: readonly string[] = []): RpcError =>
  conflict(
    'too_few_administrators',
    `a quorum of ${required} cannot be reached with ${count} ${count === 1 ? 'administrator' : 'administrators'}`,
    ['First invite another administrator and let them enroll, or choose a smaller quorum.', ...uncounted].join(' '),
  );

/** @param isFixed whether the token has refused to replace the PIN with a random one */
export const pinNotRandom = (isFixed = false): RpcError =>
  conflict(
    'pin_not_random',
    "a person may know the account token's PIN, and could sign without the quorum",
    isFixed
      ? 'The HSM does not let the signer change the PIN. To accept a known PIN, repeat the request with --accept-known-pin (acceptKnownPin).'
      : 'Run kubectl quorum signer pin rotate without --pin-file. Then repeat the request, also if the HSM refused the rotation.',
  );
