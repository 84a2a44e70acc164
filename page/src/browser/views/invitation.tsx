import type { VNode } from 'preact';
import type { Api } from '../api/client.ts';
import { type Fields, Form, Input } from '../ui/form.tsx';
import { Heading } from '../ui/layout.tsx';
import { Text } from '../ui/text.tsx';

export function OwnId({ subject }: { subject: string }): VNode {
  return (
    <p>
      To get an invitation, send your administrator this user ID:{' '}
      <code class="whole">
        <Text of={subject} />
      </code>
    </p>
  );
}

export function Invitation({ api, subject, onEnrolled }: { api: Api; subject?: string; onEnrolled(): void }): VNode {
  const redeem = async ({ code = '', password = '', repeated }: Fields): Promise<void> => {
    if (password !== repeated) throw new Error('The two passwords differ.');
    await api.call('post', '/v1/enrolments', { body: { code: code.trim(), password } });
    onEnrolled();
  };
  return (
    <div class="stack narrow">
      <Heading title="Redeem an invitation" />
      <div class="card">
        <Form submit="Set password" onSubmit={redeem}>
          <p>To pay or approve, you need a signing password. It is separate from your sign-in.</p>
          {subject && <OwnId subject={subject} />}
          <Input label="Invitation code" name="code" required hint="An administrator gives you this code." />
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
        </Form>
      </div>
    </div>
  );
}
