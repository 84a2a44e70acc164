/** Dialogs that a request waits for. The view behind them keeps its state. */
import { render, type VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Api } from '../api/client.ts';
import { CancelledError } from '../api/errors.ts';
import type { IdentityProvider } from '../api/oidc.ts';
import type { Schemas } from '../api/types.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction, useLoad } from '../ui/hooks.ts';
import { Dialog, Failure, Loaded } from '../ui/layout.tsx';

/** Starts the `state` of a sign-in in a second tab, and names the channel on which that tab returns the code. */
export const RENEWAL = 'renewal.';

const cancellers = new Set<() => void>();

export function cancelPrompts(): void {
  for (const cancel of cancellers) cancel();
}

function prompt<T>(view: (resolve: (result: T) => void, cancel: () => void) => VNode): Promise<T> {
  const host = document.body.appendChild(document.createElement('div'));
  let cancel: () => void;
  return new Promise<T>((resolve, reject) => {
    cancel = () => reject(new CancelledError());
    cancellers.add(cancel);
    render(view(resolve, cancel), host);
  }).finally(() => {
    cancellers.delete(cancel);
    render(null, host);
    host.remove();
  });
}

/** Opens a session. The password is not kept. */
export function askForPassword(api: Api): Promise<Schemas['NewSession']> {
  return prompt((resolve, cancel) => {
    const open = async ({ password = '' }: Fields) =>
      resolve(await api.call('post', '/v1/sessions', { body: { password } }));
    return (
      <Dialog title="Confirm with your password" onClose={cancel}>
        <Form submit="Confirm" onSubmit={open} onCancel={cancel}>
          <Input
            label="Signing password"
            name="password"
            type="password"
            autocomplete="current-password"
            required
            hint="The password that you set on this page, not that of your sign-in."
          />
        </Form>
      </Dialog>
    );
  });
}

/** Returns a new token. The sign-in runs in a second tab, because a redirect would lose this tab's forms and session. */
export function askForSignIn(provider: IdentityProvider, signOut: () => void): Promise<string> {
  return prompt((resolve) => <SignInAgain provider={provider} signOut={signOut} onToken={resolve} />);
}

function SignInAgain({
  provider,
  signOut,
  onToken,
}: {
  provider: IdentityProvider;
  signOut(): void;
  onToken(token: string): void;
}): VNode {
  const { busy, error, run } = useAction();
  const flow = useLoad(() => provider.begin({ statePrefix: RENEWAL, forceLogin: error !== undefined }));
  useEffect(() => {
    const channel = new BroadcastChannel(RENEWAL);
    channel.onmessage = ({ data }) => {
      const callback = new URLSearchParams(data);
      if (callback.get('state') !== flow.value?.state) return;
      void run(() => provider.finish(flow.value!, callback).then(onToken)).then(flow.reload);
    };
    return () => channel.close();
  }, [flow.value]);
  return (
    <Dialog title="Your sign-in has expired">
      <p>Sign in again in a new tab. This page then continues where you were.</p>
      <Failure error={error} />
      <Loaded from={flow} what="the sign-in">
        {({ url }) => (
          <div class="actions">
            <Button kind="primary" busy={busy} onClick={() => open(url, '_blank', 'noopener')}>
              Sign in again
            </Button>
            <Button onClick={signOut}>Sign out</Button>
          </div>
        )}
      </Loaded>
    </Dialog>
  );
}
