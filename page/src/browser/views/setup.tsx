/** The steps from a new signer to the administrator quorum. Their state is the gateway's, so any administrator can continue. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { problemOf } from '../api/errors.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Select } from '../ui/form.tsx';
import { Badge, Heading, Loaded, Notice, type Parent } from '../ui/layout.tsx';
import { pushView } from '../ui/navigation.ts';
import { counted, Person } from '../ui/text.tsx';
import { type Directory, useDirectory } from './directory.ts';
import { Bootstrap, Bootstraps, SomebodyWasFirst } from './first-administrator.tsx';
import { OwnId } from './invitation.tsx';
import { InviteDialog } from './invite.tsx';
import { UserState } from './users.tsx';

const STEPS = ['Set your password', 'Rotate the PIN', 'Invite two more administrators', 'Turn on the quorum'];
const SMALLEST_QUORUM = 2;
const LARGEST_QUORUM = 16;

interface StepProps {
  readonly directory: Directory;
  reload(): void;
}

export function Setup(): VNode {
  const { me, can } = useApp();
  return (
    <div class="stack narrow">
      <Heading key={can.users} title="Setup" />
      {can.users ? (
        <Steps />
      ) : me.signerHasAdministrator ? (
        <>
          <SomebodyWasFirst />
          <NextStep />
        </>
      ) : (
        <>
          <p>Four steps put your organization in control of its accounts. You can leave and continue at any point.</p>
          <ol class="steps stack">
            <Step number={1}>
              <Bootstraps />
              {can.enrol && <Bootstrap />}
            </Step>
            {[2, 3, 4].map((number) => (
              <Step key={number} number={number} />
            ))}
          </ol>
        </>
      )}
    </div>
  );
}

/** For a user with signer:admin who is no administrator. */
function NextStep(): VNode {
  const { me, can } = useApp();
  const request = me.enrolled
    ? 'You are a user. To administer the signer, ask an administrator to invite you as one.'
    : 'If that was a colleague, ask them to invite you as an administrator.';
  return (
    <div class="card stack">
      <p>
        {me.invitedAs ? `You are invited as ${me.invitedAs === 'user' ? 'a user' : 'an administrator'}.` : request}{' '}
        {can.enrol && <a href="#/invitation">Enter your invitation code</a>}
      </p>
      {!me.invitedAs && <OwnId subject={me.subject} />}
    </div>
  );
}

function Step({
  number,
  isDone,
  status,
  children,
}: Parent & { number: number; isDone?: boolean; status?: string | false }): VNode {
  return (
    <li class="card stack">
      <div class="heading">
        <h2>
          {number}. {STEPS[number - 1]}
        </h2>
        {isDone ? <Badge tone="good">Done</Badge> : <Badge tone={status ? 'warn' : 'plain'}>{status || 'To do'}</Badge>}
      </div>
      {children}
    </li>
  );
}

function Steps(): VNode {
  const loading = useDirectory();
  const { reload } = loading;
  return (
    <Loaded from={loading} what="the steps">
      {(directory) => (
        <ol class="steps stack">
          <Step number={1} isDone>
            <Bootstraps />
          </Step>
          <PinStep directory={directory} reload={reload} />
          <AdministratorsStep directory={directory} reload={reload} />
          <QuorumStep directory={directory} reload={reload} />
        </ol>
      )}
    </Loaded>
  );
}

const PIN_TEXTS = {
  known:
    'Whoever knows the PIN, such as your provider, can use your keys without this page. Replace it with a random PIN that is shown to nobody. Then only signing passwords unlock the keys, so invite the other administrators soon.',
  interrupted: 'A rotation has not finished. Rotate the PIN again to complete it.',
  fixed:
    'The device that holds your keys has refused to change its PIN. Whoever knows the PIN and reaches the device, such as your provider, can sign without your administrators. Ask your provider about it, or accept this in step 4.',
  random: 'The PIN is random, and was shown to nobody.',
};
const PIN_STATUS: Readonly<Record<string, string>> = { interrupted: 'Interrupted', fixed: 'Not possible' };

function PinStep({ directory: { pin }, reload }: StepProps): VNode {
  const { api, can } = useApp();
  const state = pin?.state ?? 'known';
  const rotate = (): Promise<unknown> =>
    api
      .call('post', '/v1/pin', { body: { changedAtToken: false }, signs: true })
      .catch((error: unknown) => {
        if (!['pin_change_unsupported', 'pin_change_refused'].includes(problemOf(error)?.reason ?? '')) throw error;
        if (state === 'fixed') throw new Error('The device has refused again.');
      })
      .finally(reload);
  return (
    <Step number={2} isDone={state === 'random'} status={PIN_STATUS[state]}>
      <p>{PIN_TEXTS[state]}</p>
      {pin?.isSoftHsm && (
        <Notice tone="warn" title="Your keys are in software (SoftHSM)">
          Your provider has a copy that the initial PIN still opens. Do not use this signer for real funds.
        </Notice>
      )}
      {can.administer && state !== 'random' && (
        <Form submit={state === 'fixed' ? 'Try again' : 'Rotate the PIN'} onSubmit={rotate} />
      )}
    </Step>
  );
}

/** Returns the administrators, and the users who will be one when they redeem their code. */
function candidatesOf({ users, invitations }: Directory): Directory['users'] {
  const isInvited = (id: string) => invitations.some(({ userId, role }) => userId === id && role === 'administrator');
  return users.filter(({ id, role, state }) => state !== 'disabled' && (role === 'administrator' || isInvited(id)));
}

function AdministratorsStep({ directory, reload }: StepProps): VNode {
  const { can } = useApp();
  const [isInviting, setInviting] = useState(false);
  const { length } = directory.administrators;
  const wanted = Math.max(directory.required, SMALLEST_QUORUM) + 1;
  return (
    <Step number={3} isDone={length >= wanted} status={length > 1 && `${length} of ${wanted} active`}>
      <p>
        The quorum needs {wanted - 1} administrators, and a spare for the day that one leaves or loses their password.
        Each counts once they have redeemed their invitation and signed in with the administrator's permission.{' '}
        <a href="#/users">Manage the users</a>
      </p>
      <dl>
        {candidatesOf(directory).map((user) => (
          <div key={user.id} class="halves">
            <dt>
              <Person of={user} />
            </dt>
            <dd>
              <UserState user={user} directory={directory} />
            </dd>
          </div>
        ))}
      </dl>
      {can.administer && length < wanted && (
        <div class="actions">
          <Button onClick={() => setInviting(true)}>Invite an administrator</Button>
        </div>
      )}
      {isInviting && (
        <InviteDialog {...{ directory, reload }} initialRole="administrator" onClose={() => setInviting(false)} />
      )}
    </Step>
  );
}

function QuorumStep({ directory, reload }: StepProps): VNode {
  const { can } = useApp();
  const { required, administrators, changes, pin } = directory;
  const waiting = changes.filter(({ kind }) => kind === 'quorum');
  if (required > 0)
    return (
      <Step number={4} isDone>
        <p>{required} administrators must confirm each change of rules, payees and users.</p>
      </Step>
    );
  const missing = [
    pin?.state !== 'random' && pin?.state !== 'fixed' && 'Rotate the PIN first.',
    administrators.length < SMALLEST_QUORUM && 'A second administrator must be active first.',
  ].filter(Boolean);
  return (
    <Step number={4} status={waiting.length > 0 && 'Waits for confirmation'}>
      <p>
        Until then, one administrator or your provider alone can change who is paid. With the quorum, several
        administrators confirm each change. {missing.join(' ')}
      </p>
      {waiting.map(({ id, confirmations, required: size }) => (
        <p key={id}>
          {confirmations.length} of {size} administrators have confirmed it. If the users change meanwhile, it must be
          requested again. <a href={`#/changes/${id}`}>Review the request</a>
        </p>
      ))}
      {can.administer && missing.length + waiting.length === 0 && <QuorumRequest {...{ directory, reload }} />}
    </Step>
  );
}

function QuorumRequest({ directory: { administrators, invitations, pin }, reload }: StepProps): VNode {
  const { api } = useApp();
  const [size, setSize] = useState(SMALLEST_QUORUM);
  const sizes = administrators.map((_, at) => at + 1).slice(SMALLEST_QUORUM - 1, LARGEST_QUORUM);
  const request = async ({ acceptKnownPin }: Fields): Promise<void> => {
    const body = { required: size, acceptKnownPin: acceptKnownPin ? true : undefined };
    const { id } = await api.call('post', '/v1/quorum', { body, signs: true }).finally(reload);
    pushView(`changes/${id}`);
  };
  return (
    <Form submit="Request the quorum" onSubmit={request}>
      <Select
        label="Confirmations per change"
        value={String(size)}
        options={sizes.map((each) => [String(each), `${each} of ${administrators.length} administrators`])}
        onChange={(value) => setSize(Number(value))}
      />
      {size >= administrators.length && <NoSpare required={size} />}
      {invitations.length > 0 && (
        <Notice tone="warn" title={`The quorum revokes ${counted(invitations.length, 'open invitation')}`}>
          Wait until everyone has redeemed theirs, or invite them again afterwards.
        </Notice>
      )}
      {pin?.state === 'fixed' && (
        <label class="check">
          <input type="checkbox" name="acceptKnownPin" required />I accept that whoever knows the PIN can sign without
          the quorum.
        </label>
      )}
    </Form>
  );
}

export function NoSpare({ required, children }: Parent & { required: number }): VNode {
  return (
    <Notice tone="warn" title="The quorum has no spare administrator">
      It needs all {required} administrators. None can be removed, and if one loses their password, only a recovery of
      three days helps. {children}
    </Notice>
  );
}
