import { chmod, writeFile } from 'node:fs/promises';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { wholeSeconds } from '../base/durations.ts';
import { printable, printableJson } from '../base/printable.ts';
import { readNewSecret, readSecret } from '../base/secrets.ts';
import { explainMissingRoute, type GatewayClient } from '../gateway/client.ts';
import { withGateway } from '../gateway/options.ts';
import { passwordOf, withPassword, withProof, withProofIfNeeded } from '../gateway/proof.ts';
import { claimsOf } from '../login/token.ts';
import { changeCommands } from './changes.ts';
import { check } from './check.ts';
import { type Run, signerOptions, sourceOf, type Values } from './options.ts';
import { currentPin } from './pin.ts';

interface User {
  id: string;
  issuer: string;
  subject: string;
  name?: string;
  role: string;
  state: string;
  enrolled: boolean;
}

interface Profile extends User {
  enrolledAs?: string;
  invitedAs?: string;
  hasAdminScope: boolean;
}

interface Session {
  id: string;
  issuer: string;
  subject: string;
  name?: string;
  node: string;
  expiresAt: string;
}

const commands: Record<string, (run: Run) => Promise<void>> = {
  init,
  invite,
  enrol,
  session,
  sessions,
  password,
  pin,
  users,
  whoami,
  rename,
  ...changeCommands,
  disable: (run) => changeUser(run, 'disable'),
  enable: (run) => changeUser(run, 'enable'),
  delete: (run) => changeUser(run, 'delete'),
};

export const signer: Runnable = command({
  name: 'signer',
  description: `Check a signer's PKCS#11 module, and manage its users, their sessions, the account token's PIN and the administrator quorum.

Administrative actions need the JWT of an active administrator, with the scope signer:admin. Passwords, PINs and codes are read from files or the terminal, because other processes can read command-line arguments.

Permissions: access to the gateway (docs/gateway-access.md). init also needs get on hsmsigners and secrets, unless you pass --pin-file. check needs no JWT, but needs get on hsmsigners, get on ConfigMap NAME.check, and get, create and patch on ConfigMap NAME.check-request.`,
  examples: {
    'Test the connection to the HSM': 'check --signer alpha-signer -n demo-alpha',
    'Invite a user by the ID that they sent you':
      'invite "$SUBJECT" --name "$NAME" -n demo-alpha --token-file token.jwt',
    'Open a session and save its secret': 'session -n demo-alpha --token-file token.jwt --secret-file session.txt',
  },
  arguments: '<action...>',
  actions: {
    check: 'Test the PKCS#11 module in a Job and suggest fixes. Exits with 1 if a step fails.',
    init: "Become the first administrator, using the account token's PIN and a new password.",
    whoami: 'Show your user ID, which an administrator needs to invite you.',
    'invite SUBJECT': 'Invite the user with this user ID, or reset a lost password. Prints a single-use code.',
    enrol: 'Redeem your invitation code and choose a password.',
    session: 'Open a session with your password. Prints the secret for the Quorum-Session header.',
    'session close': 'Close the session in --session-file.',
    sessions: 'List your open sessions.',
    password: 'Change your password.',
    'pin rotate': "Change the account token's PIN. Passwords and sessions remain valid.",
    users: "List the organization's users.",
    'rename SUBJECT|ID': "Set a user's name to --name.",
    'disable SUBJECT|ID': 'Disable a user. They can no longer sign, send or read private data.',
    'enable SUBJECT|ID': 'Enable a user. Needs your password or session.',
    'delete SUBJECT|ID':
      'Delete a user. They can no longer sign, send or read private data. Needs your password or session.',
    'quorum COUNT|off':
      'Request that COUNT administrators must confirm changes of policies, payees, issuers and users.',
    'changes [ID]':
      'Show the administrator quorum and the changes that wait for it, or one change. The scope audit:read also allows this.',
    'confirm ID': 'Show a change, and confirm it.',
    'reject ID': 'Veto a change or a recovery.',
    recover: 'Start to recover from a quorum that cannot be reached. Repeat it after 72 hours to turn the quorum off.',
  },
  options: signerOptions,
  async run(values, [name = '', ...rest]) {
    if (name === 'check') return check(values, rest);
    const action = Object.hasOwn(commands, name) ? commands[name] : undefined;
    if (action === undefined) throw new Error(`unknown command signer ${name}. See kubectl quorum signer --help`);
    const print = (value: unknown, ...lines: string[]) => {
      process.stdout.write(values.output === 'json' ? printableJson(value) : `${lines.map(printable).join('\n')}\n`);
    };
    await withGateway(values, (gateway, token, chosen) =>
      action({ values: { ...values, signer: chosen }, rest, gateway, token, print }),
    );
    return 0;
  },
});

async function newPasswordOf(values: Values): Promise<string> {
  const chosen = await readNewSecret(sourceOf(values, 'new-password-file', 'New password (at least 12 characters)'));
  if (/^\s|\s$|[\r\n]/.test(chosen)) {
    process.stderr.write(
      'Warning: the new password has several lines, or a space at one end. They are part of the password.\n',
    );
  }
  return chosen;
}

function seconds({ seconds: text }: Values): { seconds?: number } {
  return text === undefined ? {} : { seconds: wholeSeconds('seconds', text) };
}

async function init({ values, gateway, print }: Run): Promise<void> {
  const current = await currentPin(values, gateway);
  const chosen = await newPasswordOf(values);
  const user = await gateway
    .call<User>('POST', '/v1/bootstrap', { pin: current.pin, password: chosen, force: values.force || undefined })
    .catch(current.rethrow);
  print(
    user,
    `${user.subject} is the first administrator. Next, run kubectl quorum signer pin rotate to invalidate the PIN in the Secret. Then invite users with kubectl quorum signer invite.`,
  );
}

async function invite(run: Run): Promise<void> {
  const { values, rest, gateway, token, print } = run;
  const [subject] = rest;
  if (subject === undefined)
    throw new Error(
      'usage: kubectl quorum signer invite SUBJECT, where SUBJECT is the user ID that the payments page or signer whoami shows the user',
    );
  const body = {
    issuer: values.issuer ?? issuerOf(token),
    subject,
    name: values.name,
    role: values.role,
    ...seconds(values),
  };
  const isInvitee = (user: User): boolean => user.issuer === body.issuer && user.subject === subject;
  const known = (await listUsers(gateway).catch(() => undefined))?.users.find(isInvitee);
  // A lost password must not cost an administrator their role.
  if (known?.role === 'administrator' && values.role === undefined)
    throw new Error(
      `${personText(known)} is an administrator. To replace a lost password, add --role administrator. To demote them at once, add --role user`,
    );
  const invitation = await withProof(values, (proof) =>
    gateway.call<{ code: string; expiresAt: string; user: User }>('POST', '/v1/users', body, proof),
  );
  const warning = values.issuer === undefined && (await invitationWarning(gateway, invitation.user));
  if (warning) process.stderr.write(`Warning: ${printable(warning)}\n`);
  const file = values['code-file'];
  if (file === undefined)
    return print(
      invitation,
      invitation.code,
      '',
      `Only ${subject} can use this code, and only once. It expires at ${invitation.expiresAt}.`,
    );
  await writePrivate(file, invitation.code);
  print(
    { user: invitation.user, expiresAt: invitation.expiresAt },
    `Wrote the invitation code for ${subject} to ${file}. It expires at ${invitation.expiresAt}.`,
  );
}

const isUuid = (text: string): boolean => /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/i.test(text);

async function invitationWarning(gateway: GatewayClient, { subject, name, enrolled }: User): Promise<string | false> {
  if (isUuid(subject))
    return name === undefined && `approvers will see only this ID. Run signer rename ${subject} --name NAME`;
  const own = enrolled ? undefined : await gateway.call<User>('GET', '/v1/me').catch(() => undefined);
  const advice = `Ask the user for the ID that the payments page or signer whoami shows, and run signer delete ${subject}`;
  return (
    isUuid(own?.subject ?? '') &&
    `your own user ID is a UUID, so an invitation for ${subject} probably cannot be redeemed. ${advice}`
  );
}

const scopeWarning = (me: Profile | undefined): string[] =>
  me?.enrolledAs === 'administrator' && !me.hasAdminScope
    ? [
        'Warning: you are an administrator, but this token lacks signer:admin. You cannot confirm changes until your identity provider grants it.',
      ]
    : [];

async function whoami({ gateway, print }: Run): Promise<void> {
  const me = await gateway.call<Profile>('GET', '/v1/me').catch(explainMissingRoute('your profile'));
  const invitation = me.invitedAs
    ? `You are invited as ${me.invitedAs}. Redeem your code with kubectl quorum signer enrol.`
    : 'To get an invitation, send this ID to your administrator.';
  const next = me.enrolled ? `${personText(me)} is enrolled.` : invitation;
  print(me, `Your user ID at ${me.issuer} is ${me.subject}`, next, ...scopeWarning(me));
}

/** Reads the `iss` claim without verifying the token, which the gateway does. */
function issuerOf(token: string): string {
  const { iss } = claimsOf(token);
  if (typeof iss === 'string') return iss;
  throw new Error('your token is not a JWT with an "iss" claim. Pass --issuer URL');
}

async function writePrivate(file: string, secret: string): Promise<void> {
  await writeFile(file, `${secret}\n`, { mode: 0o600 });
  await chmod(file, 0o600); // `mode` does not apply to an existing file.
}

async function enrol({ values, gateway, print }: Run): Promise<void> {
  const code = (await readSecret(sourceOf(values, 'code-file', 'Invitation code'))).trim();
  const chosen = await newPasswordOf(values);
  const user = await gateway.call<User>('POST', '/v1/enrolments', { code, password: chosen });
  const me = user.role === 'user' ? undefined : await gateway.call<Profile>('GET', '/v1/me').catch(() => undefined);
  print(
    user,
    `${personText(user)} is enrolled as ${user.role}. To open a session, run kubectl quorum signer session.`,
    ...scopeWarning(me),
  );
}

async function session(run: Run): Promise<void> {
  const { values, rest, gateway, print } = run;
  if (rest[0] === 'close') {
    if (values['session-file'] === undefined) throw new Error('session close needs --session-file FILE');
    await withProof(values, (proof) => gateway.call('DELETE', '/v1/sessions/current', undefined, proof));
    return print({ closed: true }, 'The session is closed.');
  }
  const opened = await withPassword(await passwordOf(values), (password) =>
    gateway.call<{ id: string; secret: string; expiresAt: string }>('POST', '/v1/sessions', {
      password,
      ...seconds(values),
    }),
  );
  const file = values['secret-file'];
  if (file === undefined) return print(opened, opened.secret);
  await writePrivate(file, opened.secret);
  print(
    { id: opened.id, expiresAt: opened.expiresAt },
    `Wrote the session secret to ${file}. The session expires at ${opened.expiresAt}.`,
  );
}

async function sessions({ values, gateway, print }: Run): Promise<void> {
  const found = await gateway.call<{ sessions: Session[] }>('GET', `/v1/sessions${values.all ? '?all=true' : ''}`);
  const rows = found.sessions.map(
    ({ id, node, expiresAt, ...user }) => `${id}  ${personText(user)}  ${node}  until ${expiresAt}`,
  );
  print(found, ...(rows.length > 0 ? rows : ['No open sessions.']));
}

async function password({ values, gateway, print }: Run): Promise<void> {
  const provided = await passwordOf(values);
  const chosen = await newPasswordOf(values);
  await withPassword(provided, (password) => gateway.call('POST', '/v1/password', { password, newPassword: chosen }));
  print({ changed: true }, 'The password was changed, and your sessions were closed.');
}

async function pin(run: Run): Promise<void> {
  const { values, rest, gateway, print } = run;
  if (rest[0] !== 'rotate') throw new Error('usage: kubectl quorum signer pin rotate');
  const { 'pin-file': file, 'changed-at-token': changedAtToken } = values;
  if (changedAtToken && file === undefined)
    throw new Error("--changed-at-token needs --pin-file FILE with the token's PIN");
  if (!changedAtToken && values['pin-encoding'] === 'raw')
    throw new Error('--pin-encoding raw is only for a PIN that the token already has. Remove the option');
  const current = changedAtToken ? await currentPin(values, gateway) : undefined;
  const provided =
    current?.pin ??
    (file === undefined ? undefined : (await readNewSecret(sourceOf(values, 'pin-file', 'New PIN'))).trim());
  const { version } = await withProof(values, (proof) =>
    gateway.call<{ version: number }>('POST', '/v1/pin', { pin: provided, changedAtToken }, proof),
  ).catch(current?.rethrow);
  print({ version }, `The PIN was changed (credential version ${version}). Passwords and sessions remain valid.`);
}

const listUsers = (gateway: GatewayClient) => gateway.call<{ users: User[] }>('GET', '/v1/users');

async function users({ gateway, print }: Run): Promise<void> {
  const found = await listUsers(gateway);
  const rows = found.users.map(({ id, role, state, ...user }) => `${id}  ${role}  ${state}  ${personText(user)}`);
  print(
    found,
    ...(rows.length > 0 ? rows : ['No users found. Create the first administrator with kubectl quorum signer init.']),
  );
}

async function namedUser({ values, rest, gateway }: Run, action: string): Promise<User> {
  const [subjectOrId] = rest;
  if (subjectOrId === undefined) throw new Error(`usage: kubectl quorum signer ${action} SUBJECT|ID`);
  const found = (await listUsers(gateway)).users.filter(
    ({ id, subject, issuer }) =>
      id === subjectOrId || (subject === subjectOrId && (values.issuer ?? issuer) === issuer),
  );
  const [user, ...others] = found;
  if (user === undefined)
    throw new Error(`user ${subjectOrId} does not exist. List users with kubectl quorum signer users`);
  if (others.length > 0)
    throw new Error(`${found.length} users have the subject ${subjectOrId}. Pass --issuer URL, or use the user's ID`);
  return user;
}

async function rename(run: Run): Promise<void> {
  const { values, gateway, print } = run;
  if (values.name === undefined) throw new Error('usage: kubectl quorum signer rename SUBJECT|ID --name NAME');
  const path = `/v1/users/${(await namedUser(run, 'rename')).id}/rename`;
  const user = await withProof(values, (proof) => gateway.call<User>('POST', path, { name: values.name }, proof)).catch(
    explainMissingRoute('names'),
  );
  print(user, `${user.subject} is named ${values.name}.`);
}

async function changeUser(run: Run, action: 'disable' | 'enable' | 'delete'): Promise<void> {
  const { values, gateway, print } = run;
  const user = await namedUser(run, action);
  const hasProof = values['password-file'] !== undefined || values['session-file'] !== undefined;
  if (action === 'delete' && values.force && !hasProof)
    process.stderr.write(
      'If you are the last administrator and have lost your password, run kubectl quorum signer init --force instead.\n',
    );
  const force = values.force ? '?force=true' : '';
  const call = (proof?: Record<string, string>): Promise<unknown> =>
    action === 'delete'
      ? gateway.call('DELETE', `/v1/users/${user.id}${force}`, undefined, proof)
      : gateway.call('POST', `/v1/users/${user.id}/${action}${force}`, undefined, proof);
  await (action === 'disable' && !values.force ? withProofIfNeeded : withProof)(values, call);
  const done = { disable: 'disabled, and their sessions are closed', enable: 'enabled', delete: 'deleted' }[action];
  print({ id: user.id, action }, `${personText(user)} is ${done}.`);
}
