import { render, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Api, Secret } from '../api/client.ts';
import type { Flow, IdentityProvider } from '../api/oidc.ts';
import {
  endProviderSession,
  endSessions,
  lastSignOut,
  openSessions,
  providerSession,
  rememberSession,
} from '../api/sign-out.ts';
import { tabStore } from '../api/tab-store.ts';
import { Button, Form } from '../ui/form.tsx';
import { useAction, useWindowEvent } from '../ui/hooks.ts';
import { Failure, Heading, Notice, type Parent } from '../ui/layout.tsx';
import { holdForWrite } from '../ui/navigation.ts';
import { cancelPrompts } from '../ui/prompt.ts';
import { Time } from '../ui/text.tsx';
import { askForPassword, askForSignIn } from './prompts.tsx';

export interface Connection {
  readonly api: Api;
  readonly readOnly?: boolean;
  signOut?(): void;
}

/** `hash` is the view that the user asked for, such as a link to one request. */
const pendingFlow = tabStore<Flow & { hash: string }>('sign-in');

const LINKED: Readonly<Record<string, string>> = {
  approvals: 'review this request',
  changes: 'review this change',
  payments: 'see this payment',
};

/** Time for the gateway, before the sign-out goes on to the provider. */
const REVOKE_MS = 5_000;

export function Welcome({ title, children }: Parent & { title: string }): VNode {
  return (
    <main class="welcome card stack">
      <img src="icon.svg" alt="" width="44" height="44" />
      <Heading title={title} />
      {children}
    </main>
  );
}

export function SignIn({ provider, error }: { provider: IdentityProvider; error?: unknown }): VNode {
  const begin = async (): Promise<void> => {
    const flow = await provider.begin({ forceLogin: providerSession.read() !== undefined });
    pendingFlow.write({ ...flow, hash: location.hash });
    location.assign(flow.url);
  };
  return (
    <Welcome title="Payments">
      <SignedOut provider={provider} />
      <p>
        Sign in with your organization's account to{' '}
        {LINKED[/^#\/(\w+)\/./.exec(location.hash)?.[1] ?? ''] ?? 'make, approve and follow payments'}.
      </p>
      <Failure error={error} />
      <Form submit="Sign in" onSubmit={begin} />
    </Welcome>
  );
}

function SignedOut({ provider }: { provider: IdentityProvider }): VNode | null {
  const { error, run } = useAction();
  useWindowEvent('storage', useState<Event>()[1]);
  const state = providerSession.read();
  const expiry = openSessions()
    .map(({ expiresAt }) => expiresAt)
    .sort()
    .at(-1);
  if (state === undefined) return null;
  return (
    <>
      <Notice tone="good" title="You are signed out in every tab" />
      {expiry && (
        <Notice tone="warn" title="A signing session may still be open">
          The gateway did not confirm its end. This browser has forgotten it, and it expires on <Time of={expiry} />.
        </Notice>
      )}
      {state !== 'ended' && (
        <Notice tone="warn" title="Your organization's account may still be signed in">
          {state === 'unsupported' ? (
            'This page cannot sign it out. On a shared computer, sign out there, or close all windows of this browser.'
          ) : (
            <Button kind="link" onClick={() => run(() => endProviderSession(provider))}>
              Sign out of it
            </Button>
          )}
        </Notice>
      )}
      <Failure error={error} />
    </>
  );
}

export async function finishSignIn(provider: IdentityProvider, callback: URLSearchParams): Promise<Connection> {
  const flow = pendingFlow.read();
  pendingFlow.clear();
  if (flow === undefined) throw new Error('This sign-in was already used, or began in another tab. Sign in again.');
  history.replaceState(null, '', location.pathname + flow.hash);
  const renew = () => provider.refresh().catch(() => askForSignIn(provider, signOut));
  const token: Secret = new Secret(renew, await provider.finish(flow, callback));
  const session: Secret = new Secret(async () => {
    const { id, expiresAt, secret } = await askForPassword(api);
    rememberSession({ id, expiresAt, user: provider.subject });
    return secret;
  });
  const api = new Api(token, session, { isSignedOut: followSignOut, onWrite: holdForWrite });
  const earlierSignOut = lastSignOut.read();
  let leaving: Promise<void> | undefined;
  providerSession.clear();
  for (const name of ['storage', 'visibilitychange', 'pageshow']) addEventListener(name, followSignOut);

  function followSignOut(): boolean {
    if (lastSignOut.read() !== earlierSignOut) leaving ??= closeTab(provider, token).then(() => location.reload());
    return leaving !== undefined;
  }
  function signOut(): void {
    providerSession.write('unconfirmed');
    lastSignOut.write(crypto.randomUUID());
    leaving ??= closeTab(provider, token).then(() => endProviderSession(provider));
  }
  return { api, signOut };
}

export const show = (view: VNode): void => render(view, document.getElementById('app')!);

/** Removes the user's data from the screen, and ends what the tab holds. Never rejects. */
async function closeTab(provider: IdentityProvider, token: Secret): Promise<void> {
  cancelPrompts();
  show(<Welcome title="Signing out…" />);
  // This client asks the user nothing.
  const api = new Api(new Secret(() => provider.refresh(), token.value));
  const ending = endSessions(api, provider.subject)
    .catch(() => undefined)
    .then(() => provider.revoke());
  await Promise.race([ending, new Promise((resolve) => setTimeout(resolve, REVOKE_MS))]);
}
