/** The actions of `signer` for the administrator quorum. */
import { inQuotes } from '@quorum-operator/common/base/printable.ts';
import { type ChangeList, type ChangeView, change as changeSchema } from '@quorum-operator/common/contracts/changes.ts';
import { groupsOf } from '@quorum-operator/common/formats/change-groups.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { printable } from '../base/printable.ts';
import { readSecret } from '../base/secrets.ts';
import { explainMissingRoute } from '../gateway/client.ts';
import { limitOf, readPages } from '../gateway/pages.ts';
import { withProof, withProofIfNeeded } from '../gateway/proof.ts';
import type { User } from '../gateway/responses.ts';
import { confirm as ask } from '../payments/confirm.ts';
import { waitingLines } from '../payments/payee-text.ts';
import { type Run, sourceOf } from './options.ts';

export const changeCommands: Record<string, (run: Run) => Promise<void>> = {
  quorum,
  changes,
  confirm,
  reject,
  recover,
};

const call = <T = ChangeView>({ gateway }: Run, ...request: Parameters<Run['gateway']['call']>): Promise<T> =>
  gateway.call<T>(...request).catch(explainMissingRoute('the administrator quorum'));

function pathOf({ rest: [id] }: Run): string {
  if (changeSchema.shape.id.safeParse(id).success) return `/v1/changes/${id}`;
  throw new Error('expected the ID of a change. List them with kubectl quorum signer changes');
}

const stateLine = ({ id, state, demoted, nextStep }: ChangeView): string =>
  [`Change ${id} is ${state}.`, demoted && 'The user is no longer an administrator.', nextStep]
    .filter(Boolean)
    .join(' ');

const requesterText = ({ user }: ChangeView): string => (user ? personText(user) : "an edit of the signer's resources");

/** Cuts long groups unless `--all` is set, so that they push no warning off the screen. */
function linesOf({ values }: Run, change: ChangeView): string[] {
  const { id, state, summary, warnings, requestedAt, confirmations, closedBy, reason } = change;
  const groups = groupsOf(change).flatMap(({ title, isWarning, lines, firstLines }) => {
    const shown = values.all ? lines : firstLines;
    const more = `    ${lines.length - shown.length} more lines. To see them, run kubectl quorum signer changes ${id} --all`;
    return [
      `  ${isWarning ? 'Warning: ' : ''}${title}`,
      ...shown.map((line) => `    ${line}`),
      ...(shown.length < lines.length ? [more] : []),
    ];
  });
  const closing = state === 'rejected' ? 'Rejected' : state === 'withdrawn' && 'Withdrawn';
  return [
    stateLine(change),
    summary,
    ...groups,
    ...waitingLines(change.waitingPayments),
    ...(warnings.length > 0 ? [`Warnings above: ${warnings.length}. The worst is: ${change.groups[0]!.title}.`] : []),
    `Requested at ${requestedAt} by ${requesterText(change)}.`,
    ...confirmations.map((each) => `Confirmed by ${personText(each)}.`),
    ...(closing ? [`${closing} by ${personText(closedBy!)}${reason ? `: ${inQuotes(reason)}` : '.'}`] : []),
  ];
}

const show = (run: Run, change: ChangeView): void => run.print(change, ...linesOf(run, change));

async function quorum(run: Run): Promise<void> {
  const [count = ''] = run.rest;
  if (!/^(off|[1-9]\d?)$/.test(count))
    throw new Error('usage: kubectl quorum signer quorum COUNT|off. To see the current quorum, run signer changes');
  const body = {
    required: count === 'off' ? 0 : Number(count),
    acceptKnownPin: run.values['accept-known-pin'] || undefined,
  };
  show(run, await withProof(run.values, (proof) => call(run, 'POST', '/v1/quorum', body, proof)));
}

async function changes(run: Run): Promise<void> {
  if (run.rest.length > 0) return show(run, await call(run, 'GET', pathOf(run)));
  if (run.values.decided) return decided(run);
  const list = await call<ChangeList>(run, 'GET', '/v1/changes');
  const lines = list.changes.flatMap((change) => ['', ...linesOf(run, change)]);
  run.print(
    list,
    `The administrator quorum is ${list.required || 'off'}. Administrators: ${list.administrators.map(personText).join(', ') || 'none'}.`,
    ...(list.withoutAdminScope ?? []).map(
      (each) => `Warning: administrator ${personText(each)} last signed in without signer:admin, and cannot confirm.`,
    ),
    ...(lines.length > 0 ? lines : ['No change waits.']),
    ...(list.rejected ?? []).flatMap((change) => ['', stateLine(change), change.summary]),
  );
}

async function decided({ gateway, values, print }: Run): Promise<void> {
  const found = await readPages<ChangeView>(gateway, 'changes', { state: 'decided' }, limitOf(values.limit));
  const rows = found.map(
    (change) =>
      `${change.id}  ${change.requestedAt}  ${change.state.padEnd(9)}  ${change.summary} Requested by ${requesterText(change)}.`,
  );
  print({ changes: found }, ...(rows.length > 0 ? rows : ['No change has been decided.']));
}

async function confirm(run: Run): Promise<void> {
  const path = pathOf(run);
  const shown = await call(run, 'GET', path);
  process.stderr.write(`${linesOf(run, shown).map(printable).join('\n')}\n`);
  await refuseOwnProposal(run, shown);
  if (!run.values.yes && shown.nextStep) await ask('confirm this change', 'the change was not confirmed');
  const body = { state: shown.state };
  const change = await withProof(run.values, (proof) => call(run, 'POST', `${path}/confirm`, body, proof));
  run.print(change, stateLine(change));
}

/** Without the quorum, a proposal needs one confirmation. The gateway would refuse the proposer's only after the password. */
async function refuseOwnProposal(run: Run, { kind, required, user, nextStep }: ChangeView): Promise<void> {
  if (kind !== 'payees' || required !== 1 || nextStep === undefined) return;
  const { issuer, subject } = await call<User>(run, 'GET', '/v1/me');
  if (user?.issuer === issuer && user.subject === subject)
    throw new Error('you cannot confirm your own proposal. Ask another administrator to confirm it');
}

async function reject(run: Run): Promise<void> {
  const [path, body] = [`${pathOf(run)}/reject`, { reason: run.values.reason }];
  const change = await withProofIfNeeded(run.values, (proof) => call(run, 'POST', path, body, proof));
  run.print(change, stateLine(change));
}

async function recover(run: Run): Promise<void> {
  const { values } = run;
  const path = '/v1/quorum/recovery';
  const pin = values['pin-file'] && (await readSecret(sourceOf(values, 'pin-file', 'PIN'))).trim();
  const change = await (pin
    ? call(run, 'POST', path, { pin })
    : withProof(values, (proof) => call(run, 'POST', path, {}, proof)));
  if (change.state !== 'applied') return show(run, change);
  const first = pin
    ? 'Run kubectl quorum signer init, rotate the PIN, invite all users'
    : 'Replace the lost administrators';
  run.print(change, `The administrator quorum is off. ${first}, and turn the quorum on again.`);
}
