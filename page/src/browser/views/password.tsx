import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useApp } from '../ui/app.ts';
import { type Fields, Form, Input } from '../ui/form.tsx';
import { Heading, Notice } from '../ui/layout.tsx';
import { LOST_PASSWORD } from './lost-password.ts';

export function NewPassword(): VNode {
  return (
    <>
      <Input
        label="New signing password"
        name="password"
        type="password"
        autocomplete="new-password"
        required
        minLength={12}
        hint="At least 12 characters."
      />
      <Input label="Repeat the password" name="repeated" type="password" autocomplete="new-password" required />
    </>
  );
}

/** Reads the fields of `NewPassword`. Throws if they differ. */
export function newPasswordOf({ password = '', repeated }: Fields): string {
  if (password !== repeated) throw new Error('The two passwords differ.');
  return password;
}

export function ChangePassword(): VNode {
  const { api, me } = useApp();
  const [isChanged, setChanged] = useState(false);
  const change = async (fields: Fields): Promise<void> => {
    const { current = '' } = fields;
    await api.call('post', '/v1/password', { body: { password: current, newPassword: newPasswordOf(fields) } });
    setChanged(true);
  };
  return (
    <div class="stack narrow">
      <Heading key={isChanged} title="Change your password" />
      {isChanged ? (
        <Notice tone="good" title="Your password is changed">
          Your signing sessions have ended on all devices. A program that uses your password needs the new one.
        </Notice>
      ) : (
        <div class="card">
          <Form submit="Change password" onSubmit={change}>
            <Input
              label="Current signing password"
              name="current"
              type="password"
              autocomplete="current-password"
              required
              hint={LOST_PASSWORD[me.passwordReset!]}
            />
            <NewPassword />
            <p>This revokes your approvals and confirmations of requests that still wait.</p>
          </Form>
        </div>
      )}
    </div>
  );
}
