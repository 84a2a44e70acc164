/** The steps of a proposal: form, review and result. They run in a dialog, so that a payment behind it keeps its state. */
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { problemOf } from '../api/errors.ts';
import type { InputOf, Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form } from '../ui/form.tsx';
import { useAction } from '../ui/hooks.ts';
import { Dialog, Failure, Notice, type Parent } from '../ui/layout.tsx';
import { counted } from '../ui/text.tsx';
import { adviceOf, sentences } from '../ui/wording.ts';
import { FileProblems, unlistedIn } from './file-parts.tsx';
import { GroupedEdits, WaitingPayments } from './payee-edits.tsx';

type Review = Schemas['PayeeReview'];
export type ProposalRequest = InputOf<'post', '/v1/payee-proposals'>['body'];

export interface ProposalForm extends Parent {
  readonly title: string;
  read(fields: Fields, form: FormData): ProposalRequest | Promise<ProposalRequest>;
}

export function ProposalDialog({ title, read, children, onClose }: ProposalForm & { onClose(): void }): VNode {
  const { api } = useApp();
  const [review, setReview] = useState<Review>();
  const [result, setResult] = useState<Review>();
  const [refused, setRefused] = useState<Schemas['Problem']>();
  const check = async (fields: Fields, form: FormData): Promise<void> => {
    setRefused(undefined);
    const body = { ...(await read(fields, form)), dryRun: true };
    try {
      setReview(await api.call('post', '/v1/payee-proposals', { body }));
    } catch (error) {
      if (body.file === undefined || !problemOf(error)?.errors?.length) throw withoutLines(error);
      setRefused(problemOf(error));
    }
  };
  const step = result ? 'Proposal sent' : review ? 'Review proposal' : title;
  return (
    <Dialog title={step} onClose={onClose}>
      <Step name={step}>
        <div class="stack" hidden={review !== undefined}>
          <Form submit="Review proposal" onSubmit={check} onCancel={onClose}>
            {children}
          </Form>
          <FileProblems kind="error" of={refused?.errors} unlisted={unlistedIn(refused)} />
        </div>
        {review && !result && (
          <Confirmation review={review} onSent={setResult} onBack={() => setReview(undefined)} onClose={onClose} />
        )}
        {result && <Result result={result} onClose={onClose} />}
      </Step>
    </Dialog>
  );
}

/** Takes the focus after each step, so that a held Enter key confirms nothing. */
function Step({ name, children }: Parent & { name: string }): VNode {
  const step = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const dialog = step.current?.closest('dialog');
    if (!dialog?.open) return;
    step.current!.focus({ preventScroll: true });
    dialog.scrollTo(0, 0);
  }, [name]);
  return (
    <section ref={step} class="stack proposal" tabIndex={-1} aria-label={name}>
      {children}
    </section>
  );
}

/** The gateway numbers the entries of a request like the lines of a file, which this user has not seen. */
function withoutLines(error: unknown): unknown {
  const errors = problemOf(error)?.errors;
  if (!errors?.length) return error;
  return new Error(errors.map(({ message, action }) => sentences(message, adviceOf(action))).join(' '));
}

const WARNINGS_SHOWN = 5;

function ReviewWarnings({ of }: { of: Review['warnings'] }): VNode | null {
  const [isOpen, setOpen] = useState(false);
  return of.length === 0 ? null : (
    <Notice tone="warn" title={counted(of.length, 'warning')}>
      <ul class="lines">
        {(isOpen ? of : of.slice(0, WARNINGS_SHOWN)).map(({ message }, at) => (
          <li key={at}>{sentences(message)}</li>
        ))}
      </ul>
      {of.length > WARNINGS_SHOWN && (
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Show fewer warnings' : 'Show all warnings'}
        </button>
      )}
    </Notice>
  );
}

function Confirmation({
  review: { edits, unchanged, warnings, waitingPayments },
  onSent,
  onBack,
  onClose,
}: {
  review: Review;
  onSent(result: Review): void;
  onBack(): void;
  onClose(): void;
}): VNode {
  const { api } = useApp();
  const { busy, error, run } = useAction();
  const send = async (): Promise<void> =>
    onSent(await api.call('post', '/v1/payee-proposals', { body: { edits }, signs: true }));
  return (
    <>
      {edits.length === 0 ? (
        <Notice tone="good" title="There is nothing to propose" />
      ) : (
        <p>Nothing changes until this proposal is confirmed.</p>
      )}
      <ReviewWarnings of={warnings} />
      <WaitingPayments of={waitingPayments} />
      <GroupedEdits of={edits} />
      {unchanged > 0 && <p>Already in the list, and unchanged: {counted(unchanged, 'payee')}.</p>}
      <div class="stack decision">
        {error !== undefined && <Failure error={withoutLines(error)} />}
        <div class="actions">
          {edits.length > 0 && (
            <Button kind="primary" busy={busy} onClick={() => run(send)}>
              Send proposal
            </Button>
          )}
          <Button busy={busy} onClick={onBack}>
            Edit
          </Button>
          <Button busy={busy} onClick={onClose}>
            Cancel
          </Button>
        </div>
      </div>
    </>
  );
}

function Result({ result, onClose }: { result: Review; onClose(): void }): VNode {
  const { proposal, edits } = result;
  return (
    <>
      {proposal ? (
        <Notice tone="note" title="Not in effect yet">
          {sentences(proposal.nextStep)} Until then, a new payee cannot be paid by name, and an existing payee keeps its
          address. The outcome will be under Payees.
        </Notice>
      ) : (
        <Notice tone="good" title="The payees already have these edits" />
      )}
      <GroupedEdits of={edits} />
      <div class="actions decision">
        <Button onClick={onClose}>Close</Button>
      </div>
    </>
  );
}
