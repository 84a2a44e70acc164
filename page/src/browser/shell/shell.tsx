import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { openAttempt } from '../api/attempt.ts';
import { problemOf } from '../api/errors.ts';
import { type App, AppContext, permissionsOf } from '../ui/app.ts';
import { Button } from '../ui/form.tsx';
import { useLoad, useWindowEvent } from '../ui/hooks.ts';
import { Heading, Loaded, Notice } from '../ui/layout.tsx';
import { currentView } from '../ui/navigation.ts';
import { Text } from '../ui/text.tsx';
import { setOwnIssuer } from '../ui/wording.ts';
import { Accounts } from '../views/accounts.tsx';
import { Approval } from '../views/approval.tsx';
import { Approvals } from '../views/approvals.tsx';
import { Change } from '../views/change.tsx';
import { Changes } from '../views/changes.tsx';
import { PayFile } from '../views/file.tsx';
import { Invitation } from '../views/invitation.tsx';
import { ChangePassword } from '../views/password.tsx';
import { Pay } from '../views/pay.tsx';
import { Payees } from '../views/payees.tsx';
import { Payment, Payments } from '../views/payments.tsx';
import { Setup } from '../views/setup.tsx';
import { Statement } from '../views/statement.tsx';
import { Users } from '../views/users.tsx';
import { AdministratorNotices, FreezeNotice, SetupNotice } from './notices.tsx';
import type { Connection } from './sign-in.tsx';

interface Section {
  readonly path: string;
  readonly label: string;
  readonly isAllowed: boolean;
  readonly View: () => VNode;
  readonly Item?: (props: { id: string }) => VNode;
}

function sectionsOf({ can }: App): Section[] {
  return [
    { path: 'accounts', label: 'Accounts', isAllowed: can.balances || can.freeze, View: Accounts },
    { path: 'pay', label: 'Pay', isAllowed: can.pay, View: Pay },
    { path: 'file', label: 'Pay a file', isAllowed: can.pay, View: PayFile },
    { path: 'approvals', label: 'Approvals', isAllowed: can.approvals, View: Approvals, Item: Approval },
    { path: 'payments', label: 'History', isAllowed: can.payments, View: Payments, Item: Payment },
    { path: 'payees', label: 'Payees', isAllowed: can.payees, View: Payees },
    { path: 'statement', label: 'Statement', isAllowed: can.readAll, View: Statement },
    { path: 'changes', label: 'Changes', isAllowed: can.changes, View: Changes, Item: Change },
    { path: 'users', label: 'Users', isAllowed: can.users, View: Users },
    { path: 'setup', label: 'Setup', isAllowed: can.setup, View: Setup },
  ].filter(({ isAllowed }) => isAllowed);
}

/** The footer links to this view. */
const PASSWORD: Section = { path: 'password', label: 'Change your password', isAllowed: true, View: ChangePassword };

/** The header has room for this many sections beside the user's name. */
const MAX_INLINE_SECTIONS = 7;

async function loadApp({ api, readOnly }: Connection): Promise<App> {
  // If the gateway refuses a token that was just issued, signing in again would only hide why.
  const me = await api.call('get', '/v1/me', { once: true }).catch((error: unknown) => {
    if (problemOf(error)?.status !== 404) throw error;
    throw new Error('This gateway does not sign. Use the gateway of a signer.');
  });
  setOwnIssuer(me.issuer);
  const { accounts } = await api.call('get', me.scopes.includes('rpc://eth_accounts') ? '/v1/accounts' : '/v1/assets');
  return { api, me, accounts, can: permissionsOf(me, readOnly) };
}

export function Shell(connection: Connection): VNode {
  const { api, signOut, readOnly } = connection;
  const loading = useLoad(() => loadApp(connection));
  const [, setLastEvent] = useState<Event>();
  useWindowEvent('hashchange', setLastEvent);
  useWindowEvent('online', setLastEvent);
  useWindowEvent('offline', setLastEvent);
  const app = loading.value;
  const sections = app ? sectionsOf(app) : [];
  const home = app?.can.setup && !app.me.enrolled ? 'setup' : sections[0]?.path;
  const { path = home, id } = currentView();
  const hasPassword = app?.can.enrol && app.me.enrolled;
  const section = [...sections, ...(hasPassword ? [PASSWORD] : [])].find((each) => each.path === path);
  // A newcomer who follows a link redeems their invitation in its place, and then sees the item.
  const mustEnrol =
    !section &&
    app?.can.enrol &&
    !app.me.enrolled &&
    app.me.signerHasAdministrator &&
    (path === 'approvals' || (path === 'changes' && app.can.setup));
  // A count in the background must neither renew the sign-in nor ask for one.
  const count = useLoad(
    async () => {
      if (!app?.can.sign || !app.can.approvals) return 0;
      const { waiting, waitingCalls } = await api.call('get', '/v1/me/approvals', { once: true });
      return waiting + waitingCalls;
    },
    () => 30,
  );
  useEffect(count.reload, [app, path, id]);
  const waiting = count.error === undefined && count.value;
  const onEnrolled = (): void => {
    if (path === 'invitation') location.hash = '';
    loading.reload();
  };
  return (
    <>
      <header class={sections.length > MAX_INLINE_SECTIONS ? 'two-rows' : undefined}>
        <span class="brand">
          <img src="icon.svg" alt="" width="28" height="28" /> Payments
        </span>
        <nav aria-label="Sections">
          {sections.map((each) => (
            <a
              key={each.path}
              href={`#/${each.path}`}
              aria-current={each.path === path && 'page'}
              aria-describedby={each.path === 'approvals' && waiting ? 'waiting' : undefined}
            >
              {each.label}
              {each.path === 'approvals' && Boolean(waiting) && (
                <span id="waiting" class="count" title={`${waiting} waiting for you`} aria-hidden="true">
                  {waiting}
                </span>
              )}
            </a>
          ))}
        </nav>
        <span class="user">
          <Text of={app?.me.name ?? app?.me.subject} />
          {readOnly && '(read-only)'}
          {signOut && (
            <Button kind="link" onClick={signOut}>
              Sign out
            </Button>
          )}
        </span>
      </header>
      <main class="stack">
        {!navigator.onLine && (
          <Notice tone="warn" title="You are offline">
            What you see may be out of date.
          </Notice>
        )}
        {path === 'invitation' || mustEnrol ? (
          <Invitation api={api} subject={app?.me.subject} onEnrolled={onEnrolled} />
        ) : (
          <>
            {!app && loading.error !== undefined && <Heading title="Not available" />}
            <Loaded from={loading} what="your profile">
              {(loaded) => (
                <Content
                  app={{ ...loaded, recount: count.reload, refresh: loading.reload }}
                  section={section}
                  id={id}
                />
              )}
            </Loaded>
          </>
        )}
      </main>
      <footer>
        {app && (
          <span>
            User ID: <Text of={app.me.subject} />
          </span>
        )}
        <span>Time zone: {Intl.DateTimeFormat().resolvedOptions().timeZone}</span>
        {/* A deleted user has no profile, but can be invited again. */}
        {(app?.can.enrol ?? problemOf(loading.error)?.reason === 'user_deleted') && (
          <a href="#/invitation">Redeem an invitation</a>
        )}
        {hasPassword && <a href="#/password">{PASSWORD.label}</a>}
      </footer>
    </>
  );
}

function Content({ app, section, id }: { app: App; section: Section | undefined; id: string | undefined }): VNode {
  const { me, can } = app;
  const { View = Unavailable, Item = Unavailable } = section ?? {};
  const view = [section?.path, id].filter(Boolean).join('/');
  const key = `${view} ${currentView().visit}`;
  return (
    <AppContext.Provider value={app}>
      <FreezeNotice view={view} />
      {View !== Setup && <SetupNotice />}
      {can.users && <AdministratorNotices view={view} />}
      {View !== Pay && openAttempt(me).read() && (
        <Notice tone="warn">
          The outcome of your last payment is unknown. <a href="#/pay">Check it</a>
        </Notice>
      )}
      {id === undefined ? (
        <View key={key} />
      ) : /^[0-9a-f-]{36}$/i.test(id) ? (
        <Item key={key} id={id} />
      ) : (
        <Unavailable />
      )}
    </AppContext.Provider>
  );
}

function Unavailable(): VNode {
  return (
    <>
      <Heading title="Not available" />
      <p>The link is incomplete, or you have no permission for this view. Check the link, or ask an administrator.</p>
    </>
  );
}
