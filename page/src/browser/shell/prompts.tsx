/** The dialogs that renew a request's session or token. */
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Api } from '../api/client.ts';
import type { IdentityProvider } from '../api/oidc.ts';
import type { Schemas } from '../api/types.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction, useLoad } from '../ui/hooks.ts';
import { Dialog, Failure, Loaded } from '../ui/layout.tsx';
import { prompt } from '../ui/prompt.ts';
import { explainLostPassword } from '../views/lost-password.ts';

/** Starts the `state` of a sign-in in a second tab, and names the channel on which that tab returns the code. */
export const RENEWAL = 'renewal.';

/** Opens a session. The password is not kept. */
export function askForPassword(api: Api): Promise<Schemas['NewSession']> {
  return prompt((resolve, cancel) => {
    const open = async ({ password = '' }: Fields) =>
      resolve(await api.call('post', '/v1/sessions', { body: { password } }).catch(explainLostPassword));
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
