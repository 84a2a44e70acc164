import type { VNode } from 'preact';
import type { Api } from '../api/client.ts';
import { type Fields, Form, Input } from '../ui/form.tsx';
import { Heading } from '../ui/layout.tsx';
import { Text } from '../ui/text.tsx';
import { NewPassword, newPasswordOf } from './password.tsx';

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
  const redeem = async (fields: Fields): Promise<void> => {
    const { code = '' } = fields;
    await api.call('post', '/v1/enrolments', { body: { code: code.trim(), password: newPasswordOf(fields) } });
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
          <NewPassword />
        </Form>
      </div>
    </div>
  );
}
