import type { VNode } from 'preact';
import { Api, Secret } from '../api/client.ts';
import type { Flow, IdentityProvider } from '../api/oidc.ts';
import { tabStore } from '../api/tab-store.ts';
import { Form } from '../ui/form.tsx';
import { Failure, Heading, type Parent } from '../ui/layout.tsx';
import { askForPassword, askForSignIn } from './prompts.tsx';

export interface Connection {
  readonly api: Api;
  readonly readOnly?: boolean;
  signOut?(): void;
}

/** `hash` is the view that the user asked for, such as a link to one request. */
const pendingFlow = tabStore<Flow & { hash: string }>('sign-in');
const signedOut = tabStore<true>('signed-out');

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
    const flow = await provider.begin({ forceLogin: signedOut.read() });
    pendingFlow.write({ ...flow, hash: location.hash });
    location.assign(flow.url);
  };
  return (
    <Welcome title="Payments">
      <p>
        Sign in with your organization's account to{' '}
        {location.hash.startsWith('#/approvals/') ? 'review this request' : 'make, approve and follow payments'}.
      </p>
      <Failure error={error} />
      <Form submit="Sign in" onSubmit={begin} />
    </Welcome>
  );
}

export async function finishSignIn(provider: IdentityProvider, callback: URLSearchParams): Promise<Connection> {
  const flow = pendingFlow.read();
  pendingFlow.clear();
  if (flow === undefined) throw new Error('This sign-in was already used, or began in another tab. Sign in again.');
  history.replaceState(null, '', location.pathname + flow.hash);
  const renew = () => provider.refresh().catch(() => askForSignIn(provider, signOut));
  const token: Secret = new Secret(renew, await provider.finish(flow, callback));
  const session: Secret = new Secret(() => askForPassword(api));
  const api = new Api(token, session);
  signedOut.clear();
  async function signOut(): Promise<void> {
    signedOut.write(true);
    // The reload forgets the secret, so a session that cannot be revoked is of no use to anyone.
    setTimeout(() => location.reload(), 3_000);
    if (session.value && token.value)
      await api.call('delete', '/v1/sessions/current', { signs: true, once: true }).catch(() => undefined);
    location.reload();
  }
  return { api, signOut };
}
