import type { PageSettings } from '@quorum-operator/common/contracts/page.ts';
import type { VNode } from 'preact';
import { Api } from './api/client.ts';
import { IdentityProvider } from './api/oidc.ts';
import { lastSignOut, providerSession } from './api/sign-out.ts';
import { RENEWAL } from './shell/prompts.tsx';
import { Shell } from './shell/shell.tsx';
import { finishSignIn, SignIn, show, Welcome } from './shell/sign-in.tsx';
import { holdForWrite } from './ui/navigation.ts';

async function start(): Promise<VNode> {
  const callback = new URLSearchParams(location.search);
  // Keeps the code out of the address bar and of copied links.
  history.replaceState(null, '', location.pathname + location.hash);
  if (callback.get('state')?.startsWith(RENEWAL)) {
    new BroadcastChannel(RENEWAL).postMessage(callback.toString());
    close();
    return <Welcome title="Continue in the first tab">You can close this one.</Welcome>;
  }
  const response = await fetch('settings.json', { credentials: 'omit' });
  if (!response.ok) throw new Error(`settings.json: HTTP ${response.status}`);
  const { signIn, readOnly }: PageSettings = await response.json();
  if (signIn === undefined)
    return <Shell api={new Api(undefined, undefined, { onWrite: holdForWrite })} readOnly={readOnly} />;
  const provider = new IdentityProvider(signIn);
  const isSignOut = callback.get('state') === lastSignOut.read();
  if (isSignOut) providerSession.write('ended');
  if (isSignOut || !callback.has('state')) return <SignIn provider={provider} />;
  return finishSignIn(provider, callback).then(
    (connection) => <Shell {...connection} />,
    (error) => <SignIn provider={provider} error={error} />,
  );
}

show(
  <p class="empty" role="status">
    Loading…
  </p>,
);
start().then(show, () => show(<Welcome title="The page could not start">Check your connection, and reload.</Welcome>));
