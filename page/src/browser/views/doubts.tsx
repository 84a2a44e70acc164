/** Asks the user about the signer's doubts, for a payment, a file and an approval alike. */
import { type Accepting, acceptance } from '@quorum-operator/common/contracts/acceptance.ts';
import type { Doubt, DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import type { VNode } from 'preact';
import { Form } from '../ui/form.tsx';
import { Dialog, Notice } from '../ui/layout.tsx';
import { prompt } from '../ui/prompt.ts';
import { sentences } from '../ui/wording.ts';

/** The request throws CancelledError if the user does not accept a doubt. */
export const acceptingAfter = (accepted: readonly DoubtReason[] = []): Accepting =>
  acceptance(accepted, ({ doubts }) =>
    prompt<void>((accept, cancel) => (
      <Dialog title="This may be a mistake" onClose={cancel}>
        <Form submit="Accept and continue" kind="danger" onSubmit={async () => accept()} onCancel={cancel}>
          <p>The signer has stopped this request. Your acceptance is recorded, and approvers see it.</p>
          {[...new Set(doubts.map(({ reason }) => reason))].map((reason) => (
            <Question key={reason} doubts={doubts.filter((doubt) => doubt.reason === reason)} />
          ))}
        </Form>
      </Dialog>
    )),
  );

/** One answer accepts all doubts of a reason, also those of a long file that the gateway has not listed. */
function Question({ doubts }: { doubts: readonly Doubt[] }): VNode {
  return (
    <Notice tone="warn">
      <div class="stack">
        {doubts.map(({ line, message }) => (
          <p key={`${line} ${message}`}>
            {line !== undefined && `Line ${line}: `}
            {sentences(message)}
          </p>
        ))}
        <label class="check">
          <input type="checkbox" required />
          <span>{doubts.length > 1 ? 'This is intended for every such row' : 'This is intended'}</span>
        </label>
      </div>
    </Notice>
  );
}
