import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { HsmError } from '../adapters/hsm/errors.ts';
import { CredentialError } from '../adapters/sealing/types.ts';
import * as credentials from '../features/users/refusals.ts';
import { toRefusal } from '../features/users/refusals.ts';
import { problem } from '../server/gateway/rest.ts';
import * as errors from './errors.ts';
import { RpcError } from './errors.ts';
import { failure } from './jsonrpc.ts';

const cause = new Error('a cause that clients do not see: /etc/quorum/tls.key');
const credential = (code: ConstructorParameters<typeof CredentialError>[0]) =>
  toRefusal(new CredentialError(code, 'words of the vault'));

const fourEyes = { policy: 'payments', count: 1, roles: ['approver'], expiresAfterMinutes: 60 };

type Row = [name: string, error: RpcError, code: number, http: number, rest: number, reason: string, retry: boolean];

/** Named after the function that creates the error. `rest` is the status under /v1. */
const rows: Row[] = [
  ['reportTimeout', errors.reportTimeout('consensus'), -32005, 200, 422, 'report_timeout', false],
  ['blockNotReached', errors.blockNotReached(7), -32000, 200, 422, 'block_not_reached', true],
  ['ledgerDisabled', errors.ledgerDisabled(), -32000, 409, 409, 'ledger_disabled', false],
  ['approvalRequired', errors.approvalRequired(fourEyes), -32001, 403, 403, 'approval_required', false],
  ['accountNotConfirmed', errors.accountNotConfirmed('default'), -32001, 403, 403, 'account_not_confirmed', false],
  ['databaseNotAccepted', errors.databaseNotAccepted(), -32001, 403, 403, 'database_not_accepted', false],
  ['selfServiceOff', errors.selfServiceOff(), -32000, 409, 409, 'self_service_off', false],
  ['mayNotPropose', errors.mayNotPropose(), -32001, 403, 403, 'not_a_payer', false],
  ['payeesRefused', errors.payeesRefused([]), -32000, 200, 422, 'payees_refused', false],
  ['payeeConflict', errors.payeeConflict('receiver'), -32602, 200, 422, 'payee_conflict', false],
  [
    'tooManyProposals',
    errors.tooManyProposals('20 proposals wait', 'Withdraw some.'),
    -32000,
    409,
    409,
    'too_many_proposals',
    false,
  ],
  ['changeClosed', errors.changeClosed('expired'), -32000, 409, 409, 'change_closed', false],
  [
    'changeRefused',
    errors.changeRefused('the quorum is off', 'Do nothing.'),
    -32000,
    409,
    409,
    'change_refused',
    false,
  ],
  [
    'confirmationRequired',
    errors.confirmationRequired({ id: '1', nextStep: 'Wait for it.' }),
    -32000,
    409,
    409,
    'confirmation_required',
    false,
  ],
  ['alreadyRequested', errors.alreadyRequested('1'), -32000, 409, 409, 'confirmation_required', false],
  ['pinNotRandom', errors.pinNotRandom(), -32000, 409, 409, 'pin_not_random', false],
  ['tooFewAdministrators', errors.tooFewAdministrators(2, 1), -32000, 409, 409, 'too_few_administrators', false],
  ['accountFrozen', errors.accountFrozen('default', 'noon'), -32001, 403, 403, 'account_frozen', false],
  ['usersNotRead', errors.usersNotRead(), -32603, 503, 503, 'database_unavailable', true],
  ['gatewayOutdated', errors.gatewayOutdated(), -32603, 503, 503, 'database_unavailable', true],
  ['referenceConflict', errors.referenceConflict({ approvalId: 'a' }), -32000, 409, 409, 'reference_conflict', false],
  ['accountNotFrozen', errors.accountNotFrozen('default'), -32000, 409, 409, 'account_not_frozen', false],
  ['notReplaceable', errors.notReplaceable('it is mined', 'Read it.'), -32000, 409, 409, 'not_replaceable', false],
  ['transactionCancelled', errors.transactionCancelled('a'), -32000, 409, 409, 'cancelled', false],
  ['cursorExpired', errors.cursorExpired(30), -32602, 410, 410, 'cursor_expired', false],
  ['tokenRefusesReference', errors.tokenRefusesReference(), -32000, 422, 422, 'would_revert', false],
  ['cursorLost', errors.cursorLost(), -32602, 410, 410, 'cursor_lost', false],
  ['tokenNotFollowed', errors.tokenNotFollowed('0x1'), -32602, 404, 404, 'token_not_followed', false],
  ['noSuchDebit', errors.noSuchDebit(), -32602, 404, 404, 'no_such_debit', false],
  ['noSuchApproval', errors.noSuchApproval(), -32602, 404, 404, 'not_found', false],
  ['noSuchRecord', errors.noSuchRecord('checkpoint 9', 'Use another.'), -32602, 404, 404, 'not_found', false],
  ['approvalClosed', errors.approvalClosed('a', 'expired'), -32000, 409, 409, 'approval_closed', false],
  ['ownRequest', errors.ownRequest(), -32001, 403, 403, 'own_request', false],
  ['notApprover', errors.notApprover(['approver']), -32001, 403, 403, 'not_approver', false],
  ['notRequester', errors.notRequester(), -32001, 403, 403, 'not_requester', false],
  ['requesterDisabled', errors.requesterDisabled(), -32001, 403, 403, 'requester_disabled', false],
  ['tooManyApprovals', errors.tooManyApprovals(5), -32000, 409, 409, 'too_many_approvals', false],
  ['fileRefused', errors.fileRefused([]), -32000, 200, 422, 'file_refused', false],
  ['tooManyFiles', errors.tooManyFiles(), -32005, 503, 503, 'too_many_files', true],
  ['missingToken', errors.missingToken(), -32001, 401, 401, 'missing_token', false],
  ['badToken', errors.badToken('it has expired', 'Get another one.'), -32001, 401, 401, 'invalid_token', false],
  ['badTicket', errors.badTicket('it has ended', 'Get another one.'), -32001, 401, 401, 'invalid_ticket', false],
  ['ticketReads', errors.ticketReads('eth_sign'), -32001, 403, 403, 'ticket_reads', false],
  ['tooManyTickets', errors.tooManyTickets(10), -32005, 429, 429, 'too_many_tickets', true],
  ['badCertificate', errors.badCertificate('expired'), -32001, 401, 401, 'invalid_certificate', false],
  ['accessDenied', errors.accessDenied('eth_sign', 'rpc://eth_sign'), -32001, 403, 403, 'missing_scope', false],
  ['sourceDenied', errors.sourceDenied('192.0.2.1'), -32001, 403, 403, 'source_denied', false],
  ['clientUnnamed', errors.clientUnnamed(), -32001, 403, 403, 'source_denied', false],
  ['originDenied', errors.originDenied('https://elsewhere'), -32001, 403, 403, 'origin', false],
  ['parseError', errors.parseError('no JSON'), -32700, 400, 400, 'parse_error', false],
  ['invalidRequest', errors.invalidRequest('no id'), -32600, 400, 400, 'invalid_request', false],
  ['bodyTooLarge', errors.bodyTooLarge(10), -32600, 413, 413, 'too_large', false],
  ['batchTooLarge', errors.batchTooLarge(11, 10), -32600, 413, 413, 'batch_too_large', false],
  ['unsupportedMedia', errors.unsupportedMedia('media type'), -32600, 415, 415, 'media_type', false],
  ['wrongHttp', errors.wrongHttp(404), -32600, 404, 404, 'http', false],
  ['wrongHttp', errors.wrongHttp(405), -32600, 405, 405, 'http', false],
  ['malformedHttp', errors.malformedHttp(undefined), -32600, 400, 400, 'http', false],
  ['malformedHttp', errors.malformedHttp('HPE_HEADER_OVERFLOW'), -32600, 431, 431, 'http', false],
  ['malformedHttp', errors.malformedHttp('ERR_HTTP_REQUEST_TIMEOUT'), -32600, 408, 408, 'http', true],
  [
    'invalidParams',
    errors.invalidParams('to: wrong', { action: 'Correct it.' }),
    -32602,
    200,
    400,
    'invalid_params',
    false,
  ],
  [
    'methodNotExposed',
    errors.methodNotExposed('admin_peers', 'it is not', 'Do without.'),
    -32601,
    200,
    404,
    'method_not_exposed',
    false,
  ],
  ['privateRefused', errors.privateRefused('plain text', 'Send data.'), -32602, 200, 422, 'private_refused', false],
  ['privateNotAvailable', errors.privateNotAvailable(), -32602, 200, 422, 'private_not_available', false],
  [
    'policyRefused',
    errors.policyRefused([{ rule: 'receivers', message: 'not to there', action: 'Ask for it.' }]),
    -32001,
    403,
    403,
    'policy_refused',
    false,
  ],
  ['filterNotFound', errors.filterNotFound(), -32000, 200, 422, 'filter_not_found', false],
  ['tooManyFilters', errors.tooManyFilters('user', '2'), -32005, 200, 422, 'too_many_filters', true],
  ['tracingDisabled', errors.tracingDisabled(), -32601, 200, 404, 'method_not_exposed', false],
  ['traceOfPrivate', errors.traceOfPrivate(), -32602, 200, 422, 'private_refused', false],
  ['traceTooLarge', errors.traceTooLarge('is long'), -32005, 200, 422, 'answer_too_large', false],
  ['traceTimeout', errors.traceTimeout(), -32000, 200, 422, 'trace_timeout', true],
  ['tooManyTraces', errors.tooManyTraces(), -32005, 503, 503, 'overloaded', true],
  ['policiesNotLoaded', errors.policiesNotLoaded(), -32603, 503, 503, 'policies_not_loaded', true],
  ['rulesChanged', errors.rulesChanged(), -32603, 503, 503, 'rules_changed', true],
  ['rateLimited', errors.rateLimited(3, 'subject'), -32005, 429, 429, 'rate_limited', true],
  ['rateLimited', errors.rateLimited(3, 'address'), -32005, 429, 429, 'rate_limited', true],
  ['overloaded', errors.overloaded(10), -32005, 503, 503, 'overloaded', true],
  ['keyPending', errors.keyPending(), -32005, 503, 503, 'key_pending', true],
  ['notForTenants', errors.notForTenants('txpool_status'), -32601, 200, 404, 'method_not_exposed', false],
  ['poolShareFull', errors.poolShareFull(), -32005, 429, 429, 'over_share', true],
  ['overShare', errors.overShare('WebSockets', 10), -32005, 429, 429, 'over_share', true],
  ['memoryExhausted', errors.memoryExhausted(), -32005, 503, 503, 'memory_exhausted', true],
  ['nodeBusy', errors.nodeBusy(), -32005, 503, 503, 'node_busy', true],
  ['bodyTooComplex', errors.bodyTooComplex(10), -32600, 413, 413, 'too_large', false],
  ['tooManySubscriptions', errors.tooManySubscriptions('gateway', 2), -32005, 200, 422, 'too_many_subscriptions', true],
  ['draining', errors.draining(), -32005, 503, 503, 'draining', true],
  ['upstreamUnavailable', errors.upstreamUnavailable(cause), -32603, 502, 502, 'node_unavailable', true],
  ['tooLargeForNode', errors.tooLargeForNode(), -32600, 413, 413, 'too_large', false],
  [
    'withLogRange',
    errors.withLogRange(errors.answerTooLarge(10), { fromBlock: '0x0', toBlock: '0x9' }),
    -32005,
    200,
    422,
    'answer_too_large',
    false,
  ],
  ['answerTooLarge', errors.answerTooLarge(10), -32005, 200, 422, 'answer_too_large', false],
  ['databaseUnavailable', errors.databaseUnavailable(cause), -32603, 503, 503, 'database_unavailable', true],
  ['auditUnavailable', errors.auditUnavailable(cause), -32603, 503, 503, 'audit_unavailable', true],
  ['databaseError', errors.databaseError(cause), -32603, 500, 500, 'internal', true],
  // A blind retry could send twice, so these are not -32603 and not retryable.
  ['outcomeUnknown', errors.outcomeUnknown('id', cause), -32000, 200, 500, 'outcome_unknown', false],
  ['earlierNotSettled', errors.earlierNotSettled('id', '0x01'), -32000, 200, 500, 'outcome_unknown', false],
  ['givenUp', errors.givenUp('id', '0x01', 'refused'), -32000, 200, 500, 'outcome_unknown', false],
  ['hsmUnavailable', errors.hsmUnavailable('HSM_TIMEOUT', true, cause), -32603, 503, 503, 'hsm_unavailable', true],
  ['hsmUnavailable', errors.hsmUnavailable('PIN_LOCKED', false, cause), -32603, 503, 503, 'hsm_unavailable', false],
  ['nodeLagging', errors.nodeLagging(), -32603, 502, 502, 'node_unavailable', true],
  ['privacyUnavailable', errors.privacyUnavailable(cause), -32603, 503, 503, 'privacy_unavailable', true],
  [
    'privateStateUnavailable',
    errors.privateStateUnavailable('alpha', cause),
    -32603,
    503,
    503,
    'private_state_unavailable',
    true,
  ],
  [
    'privateStatesDiffer',
    errors.privateStatesDiffer(['one', 'two']),
    -32603,
    503,
    503,
    'private_state_ambiguous',
    true,
  ],
  ['repetitionNotCompared', errors.repetitionNotCompared('0x01', cause), -32603, 503, 503, 'privacy_unavailable', true],
  ['payloadsUnavailable', errors.payloadsUnavailable(cause), -32603, 503, 503, 'privacy_unavailable', true],
  ['payloadUnreadable', errors.payloadUnreadable('alpha'), -32000, 200, 422, 'payload_unreadable', false],
  ['internalError', errors.internalError(cause), -32603, 500, 500, 'internal', true],
  ['keyOpeningRefused', errors.keyOpeningRefused('of another node'), -32001, 403, 403, 'key_refused', false],
  ['keyNotOpened', errors.keyNotOpened(cause), -32602, 422, 422, 'key_not_opened', false],
  ['openingLimited', errors.openingLimited(5), -32005, 429, 429, 'rate_limited', true],
  [
    'keyOpeningUnavailable',
    errors.keyOpeningUnavailable('HSM_TIMEOUT', cause),
    -32603,
    503,
    503,
    'hsm_unavailable',
    true,
  ],
  [
    'insufficientFunds',
    errors.insufficientFunds({ account: '0x01', balance: 1n, pending: 0n, needed: 2n, token: '' }),
    -32000,
    422,
    422,
    'insufficient_funds',
    false,
  ],
  ['noSuchTransaction', errors.noSuchTransaction(), -32602, 404, 404, 'not_found', false],
  ['wouldRevert', errors.wouldRevert('paused', { kind: 'error' }), -32000, 422, 422, 'would_revert', false],
  ['reverted', errors.reverted('paused', { revert: { kind: 'error' } }), -32000, 422, 422, 'reverted', false],
  ['unconfirmed', errors.unconfirmed({ id: 'a', hash: '0x' }), -32000, 200, 500, 'outcome_unknown', false],
  ['notUnconfirmed', errors.notUnconfirmed('moved'), -32000, 409, 409, 'not_unconfirmed', false],
  ['notMoved', errors.notMoved({}), -32000, 422, 422, 'not_moved', false],
  ['notAContract', errors.notAContract('0x00'), -32602, 422, 422, 'not_a_contract', false],
  ['reviewOutdated', errors.reviewOutdated('a change'), -32000, 409, 409, 'review_outdated', false],
  ['callNotShown', errors.callNotShown(), -32000, 409, 409, 'call_not_shown', false],
  ['notAToken', errors.notAToken('0x00', 'balanceOf'), -32602, 422, 422, 'not_a_token', false],
  [
    'transactionRejected',
    errors.transactionRejected('nonce too high', 'Leave it out.'),
    -32000,
    200,
    422,
    'rejected',
    false,
  ],
  [
    'recipientUnavailable',
    errors.recipientUnavailable('no node with that key '),
    -32000,
    200,
    422,
    'recipient_unavailable',
    true,
  ],
  [
    'privacyEnhancementsDisabled',
    errors.privacyEnhancementsDisabled('they are disabled'),
    -32000,
    200,
    422,
    'rejected',
    false,
  ],
  [
    'idempotencyConflict',
    errors.idempotencyConflict({ transactionId: 'a' }),
    -32602,
    200,
    409,
    'idempotency_conflict',
    false,
  ],
  [
    'doubtfulPayment',
    errors.doubtfulPayment([{ reason: 'zero_address', message: 'm' }]),
    -32000,
    200,
    422,
    'doubtful_payment',
    false,
  ],
  ['toRpcError', errors.toRpcError(cause), -32603, 500, 500, 'internal', true],
  ['sessionRequired', credentials.sessionRequired(), -32001, 401, 401, 'session_required', false],
  ['sessionInvalid', credentials.sessionInvalid(), -32001, 401, 401, 'session_invalid', false],
  ['wrongPassword', credentials.wrongPassword(), -32001, 401, 401, 'wrong_password', false],
  ['tooManyPasswords', credentials.tooManyPasswords(9), -32005, 429, 429, 'too_many_passwords', true],
  ['administratorRequired', credentials.administratorRequired(), -32001, 403, 403, 'administrator_required', false],
  ['userDisabled', credentials.userDisabled(), -32001, 403, 403, 'user_disabled', false],
  ['userDeleted', credentials.userDeleted(), -32001, 403, 403, 'user_deleted', false],
  ['notEnrolled', credentials.notEnrolled(), -32001, 403, 403, 'user_not_enrolled', false],
  ['invitationInvalid', credentials.invitationInvalid(), -32001, 401, 401, 'invitation_invalid', false],
  ['alreadyRedeemed', credentials.alreadyRedeemed(), -32001, 401, 401, 'invitation_invalid', false],
  ['wrongPin', credentials.wrongPin(cause), -32001, 401, 401, 'wrong_pin', false],
  [
    'conflict',
    credentials.conflict('pin_changed', 'it changed', 'Open it again.'),
    -32602,
    409,
    409,
    'pin_changed',
    false,
  ],
  ['notAdministrator', credentials.notAdministrator(), -32001, 403, 403, 'administrator_required', false],
  ['noSuchUser', credentials.noSuchUser(), -32602, 404, 404, 'no_such_user', false],
  ['toRefusal', credential('WRONG_PASSWORD'), -32001, 401, 401, 'wrong_password', false],
  ['toRefusal', credential('SESSION_INVALID'), -32001, 401, 401, 'session_invalid', false],
  ['toRefusal', credential('INVITATION_INVALID'), -32001, 401, 401, 'invitation_invalid', false],
  ['toRefusal', credential('KDF_BUSY'), -32005, 503, 503, 'derivations_busy', true],
  ['toRefusal', credential('NOT_ADMINISTRATOR'), -32001, 403, 403, 'administrator_required', false],
  ['toRefusal', credential('PIN_MISMATCH'), -32001, 401, 401, 'pin_mismatch', false],
  ['toRefusal', credential('PIN_REFUSED'), -32603, 503, 503, 'pin_refused', false],
  ['toRefusal', credential('PIN_LOCKED'), -32603, 503, 503, 'pin_locked', false],
  ['toRefusal', credential('TOKEN_MISMATCH'), -32603, 503, 503, 'token_mismatch', false],
  ['toRefusal', credential('PIN_CHANGE_UNSUPPORTED'), -32603, 422, 422, 'pin_change_unsupported', false],
  ['toRefusal', credential('PIN_CHANGE_REFUSED'), -32603, 422, 422, 'pin_change_refused', false],
  ['toRefusal', credential('TAMPERED'), -32603, 500, 500, 'internal', true],
  ['toRefusal', toRefusal(new HsmError('HSM_TIMEOUT', 'late')), -32603, 503, 503, 'hsm_unavailable', true],
];

test('covers every exported error function', () => {
  const exported = [errors, credentials].flatMap((module) =>
    Object.entries(module).flatMap(([name, value]) =>
      typeof value === 'function' && value !== RpcError && value !== errors.throwDatabaseError ? [name] : [],
    ),
  );
  expect(exported.length).toBeGreaterThan(40);
  expect([...new Set(rows.map(([name]) => name))].sort()).toEqual([...new Set(exported)].sort());
});

test('docs/errors.md lists each reason with its REST status', () => {
  const page = readFileSync(new URL('../../../docs/errors.md', import.meta.url), 'utf8');
  const listed = [...page.matchAll(/^\| (`.+?`) \| ([\d, ]+) \|/gm)];
  for (const [, , , , rest, reason] of rows) {
    const statuses = listed.find(([, reasons]) => reasons!.includes(`\`${reason}\``))?.[2];
    expect(statuses ?? '', reason).toContain(String(rest));
  }
});

describe.each(rows)('%s', (_, error, code, http, rest, reason, retryable) => {
  test(`${reason}: ${code}, HTTP ${http}, ${rest} under /v1`, () => {
    const response = failure(7, error);
    expect(response).toMatchObject({ jsonrpc: '2.0', id: 7, error: { code, data: { reason, retryable } } });
    expect(error.httpStatus).toBe(http);
    const { status, body } = problem(error);
    expect({ status, body }).toMatchObject({ status: rest, body: { status: rest, code, reason, retryable } });
    // Both forms have a readable action, and neither leaks the cause.
    for (const data of [(response as { error: { data: { action: string } } }).error.data, body as { action: string }]) {
      expect(data.action).toMatch(/^[A-Z"].{5,}[.?]$/s);
    }
    expect(error.message.length).toBeGreaterThan(8);
    expect(JSON.stringify([response, body])).not.toContain('tls.key');
  });
});

test.each([
  [5 * 2 ** 20, true, true],
  [12 * 2 ** 20, true, false],
  [65_536, false, false],
])('for a body limit of %i (from the setting: %s), advises maxBodyBytes: %s', (limit, isSetting, advises) => {
  expect(JSON.stringify(errors.bodyTooLarge(limit, isSetting).data).includes('maxBodyBytes')).toBe(advises);
});
