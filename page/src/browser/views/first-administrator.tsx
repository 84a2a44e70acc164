/** The first step of the setup, and its history. */
import { personText } from '@quorum-operator/common/formats/person.ts';
import type { VNode } from 'preact';
import { GatewayError, problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { type Fields, Form, Input } from '../ui/form.tsx';
import { useLoad } from '../ui/hooks.ts';
import { Loaded, Notice } from '../ui/layout.tsx';
import { replaceView } from '../ui/navigation.ts';
import { isSamePerson, Text, Time } from '../ui/text.tsx';
import { NewPassword, newPasswordOf } from './password.tsx';

/** The gateway counts wrong PINs like wrong passwords, and words its refusal for those. */
function explainPin(error: unknown): never {
  const problem = problemOf(error);
  if (problem?.reason !== 'too_many_passwords') throw error;
  throw new GatewayError({ ...problem, title: 'Too many wrong PINs were tried. Check the PIN with your provider.' });
}

export function Bootstrap(): VNode {
  const { api, refresh } = useApp();
  const send = async (fields: Fields): Promise<void> => {
    const body = { pin: (fields.pin ?? '').trim(), password: newPasswordOf(fields) };
    // An administrator's first view is another one.
    replaceView('setup');
    // Also after a failure, because the response may be lost, or another person may have been faster.
    await api.call('post', '/v1/bootstrap', { body }).catch(explainPin).finally(refresh);
  };
  return (
    <Form submit="Become the first administrator" onSubmit={send}>
      {/* A password manager does not offer to save a one-time code. */}
      <Input
        label="Initial PIN"
        name="pin"
        type="password"
        autocomplete="one-time-code"
        required
        hint="Your provider sends it separately from the link. A few wrong PINs can lock it."
      />
      <NewPassword />
      <p>Give this password to nobody, not even your provider. You need it to pay, approve and administer.</p>
    </Form>
  );
}

/** Whether the user's sign-in may administer the signer, but its administrators have neither enrolled nor invited them. */
export const isShutOut = ({ hasAdminScope, enrolled, invitedAs }: Schemas['Caller']): boolean =>
  hasAdminScope && !enrolled && invitedAs === undefined;

/** Whoever took the signer over can also send an invitation, so an invited user is still told whom to check. */
function adviceFor(me: Schemas['Caller'], first: Schemas['Actor']): string {
  const remedy = 'ask your provider for a new signer with new keys.';
  if (isSamePerson(me, first)) return `If you did not do this, put no funds in the accounts, and ${remedy}`;
  if (isShutOut(me)) return `Ask that person. If no colleague did this, put no funds in the accounts, and ${remedy}`;
  return `If that was no colleague of yours, ${remedy}`;
}

export function Bootstraps(): VNode {
  const { api, me } = useApp();
  const history = useLoad(() => api.call('get', '/v1/setup'));
  return (
    <Loaded from={history} what="the first administrator">
      {({ bootstraps }) => (
        <>
          {bootstraps.map(({ user, at }) => (
            <p key={at}>
              <b>
                <Text of={personText(user) + (user.issuer === me.issuer ? '' : ` of ${user.issuer}`)} />
              </b>{' '}
              {isSamePerson(user, me) && '(you) '}became the first administrator on <Time of={at} />.
            </p>
          ))}
          {bootstraps.length > (me.signerHasAdministrator ? 1 : 0) && (
            <Notice tone="warn" title="This signer was set up before">
              An earlier first administrator had full control of its keys.
            </Notice>
          )}
          {bootstraps.length > 0 && <p>{adviceFor(me, bootstraps.at(-1)!.user)}</p>}
        </>
      )}
    </Loaded>
  );
}

/** For a user whose sign-in may administer the signer, but who is no administrator. */
export function SomebodyWasFirst(): VNode {
  const isWarning = isShutOut(useApp().me);
  return (
    <Notice
      tone={isWarning ? 'warn' : 'note'}
      title={isWarning ? 'Somebody else has set up this signer' : 'This signer is set up'}
    >
      <div class="stack">
        <Bootstraps />
      </div>
    </Notice>
  );
}
