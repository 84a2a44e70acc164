import { twoReadings } from '@quorum-operator/common/formats/decimal-mark.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { type Accepted, type Attempt, openAttempt, sendAttempt } from '../api/attempt.ts';
import { isOutdated, problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction } from '../ui/hooks.ts';
import { Failure, Heading, Loaded, Notice } from '../ui/layout.tsx';
import { replaceView, useHeldView, useStep } from '../ui/navigation.ts';
import { amountOf } from '../ui/text.tsx';
import { sentences } from '../ui/wording.ts';
import { acceptingAfter } from './doubts.tsx';
import { explainProposedName, PayeeOffer, warnsOfUnknownPayee } from './payee-offer.tsx';
import { type Assets, PayeeField, SendReference, SourceFields, sourceOf, useAssets } from './source.tsx';
import { limitFacts, NeedsApproval, ReviewAgain, Terms, Warnings } from './terms.tsx';

interface Checked extends Omit<Attempt, 'idempotencyKey'> {
  /** Repeats the dry run of what the user typed. Absent after a reload. */
  again?(refusal: unknown): Promise<void>;
  /** Why the previous review was refused. */
  readonly refusal?: unknown;
}

export function Pay(): VNode {
  const app = useApp();
  const [attempt, setAttempt] = useState<(Attempt & Checked) | undefined>(openAttempt(app.me).read);
  const assets = useAssets();
  const review = (checked: Checked): void => setAttempt({ ...checked, idempotencyKey: crypto.randomUUID() });
  return (
    <div class="stack narrow">
      {attempt ? (
        <Confirmation key={attempt.idempotencyKey} attempt={attempt} onBack={() => setAttempt(undefined)} />
      ) : (
        <Heading title="New payment" />
      )}
      <div class="card" hidden={attempt !== undefined}>
        <Loaded from={assets} what="the tokens">
          {(known) => <PaymentForm assets={known} onChecked={review} />}
        </Loaded>
      </div>
    </div>
  );
}

function PaymentForm({ assets, onChecked }: { assets: Assets; onChecked(checked: Checked): void }): VNode {
  const { api } = useApp();
  const check = async (fields: Fields, refusal?: unknown): Promise<void> => {
    const both = twoReadings(fields.amount!);
    if (both) throw new Error(`The amount can be ${both.point} or ${both.comma}. Write one of these.`);
    const { token, ...source } = sourceOf(fields);
    const hasNoDecimals = assets.tokens.some(
      (known) => known.token === token && known.decimals === undefined && !known.unread,
    );
    const body: Schemas['Transfer'] = {
      ...source,
      token: token === 'native' ? undefined : token,
      receiver: fields.receiver!.trim(),
      amount: fields.amount!,
      amountUnits: hasNoDecimals ? 'base' : 'token',
      reference: fields.reference,
      keyGenerated: true,
      dryRun: true,
    };
    const terms = await acceptingAfter()((accept) => {
      body.accept = accept;
      return api.call('post', '/v1/transfers', { body });
    }).catch((error: unknown) => explainProposedName(api, body.receiver, error));
    onChecked({
      terms: terms as Schemas['DryRun'],
      accept: body.accept,
      refusal,
      again: (error) => check(fields, error),
    });
  };
  return (
    <Form submit="Review payment" onSubmit={(fields) => check(fields)}>
      <SourceFields assets={assets} paying />
      <PayeeField />
      <Input label="Amount" name="amount" inputMode="decimal" required />
      <Input
        label="Reference"
        name="reference"
        required
        hint="The supplier and invoice number, such as acme/4711. Each reference is paid only once."
      />
      <SendReference />
    </Form>
  );
}

const ACCEPTED = { mined: 'Paid', sent: 'Sent, but not confirmed yet', awaiting_approval: 'Waiting for approval' };

function Confirmation({
  attempt: { again, refusal, ...attempt },
  onBack,
}: {
  attempt: Attempt & Checked;
  onBack(): void;
}): VNode {
  const { api, me, can } = useApp();
  const { terms } = attempt;
  const store = openAttempt(me);
  const [isUnknown, setUnknown] = useState(store.read() !== undefined);
  const [accepted, setAccepted] = useState<Accepted>();
  const [accepting] = useState(() => acceptingAfter(attempt.accept));
  const { busy, error, run } = useAction();
  const send = async (): Promise<void> => {
    const result = await accepting((accept) => sendAttempt(api, store, { ...attempt, accept })).finally(() =>
      setUnknown(store.read() !== undefined),
    );
    if (can.payments) replaceView(`${result.state === 'awaiting_approval' ? 'approvals' : 'payments'}/${result.id}`);
    else setAccepted(result);
  };
  // If the new dry run fails, as for a removed payee, the first refusal explains more.
  const sendOrReview = (): Promise<void> =>
    send().catch((error: unknown) =>
      isOutdated(error) && again && !store.read()
        ? again(error).catch(() => Promise.reject(error))
        : Promise.reject(error),
    );
  useHeldView(busy);
  // Only Dismiss forgets a payment whose outcome is unknown.
  const back = useStep(() => store.read() ?? onBack());
  const leave = (): void => {
    store.clear();
    back();
  };
  const { transactionId } = problemOf(error) ?? {};
  const isFresh = !isUnknown && !accepted && !error;
  const label = isUnknown ? 'Check and finish' : terms.approval ? 'Request approval' : `Pay ${amountOf(terms)}`;
  return (
    <>
      <Heading title={accepted ? ACCEPTED[accepted.state] : isUnknown ? 'Outcome unknown' : 'Review payment'} />
      {isUnknown && (
        <Notice tone="warn" title="This payment may have been made">
          Do not enter it again with another reference. “Check and finish” shows the payment if the gateway has it, and
          sends it otherwise.
        </Notice>
      )}
      {isFresh && <ReviewAgain after={refusal} />}
      {isFresh && <Verdict {...terms} />}
      <Warnings of={terms.warnings} />
      {isFresh && warnsOfUnknownPayee(terms.warnings) && <PayeeOffer addresses={[terms.receiver]} />}
      <Terms of={{ ...terms, recipient: terms.receiver }} more={limitFacts(isFresh ? terms.limits : [])} />
      <Failure error={error} />
      {transactionId && can.payments && (
        <a href={`#/payments/${transactionId}`}>View the payment with this reference</a>
      )}
      <div class="actions">
        {terms.verdict !== 'refused' && !accepted && (isUnknown || !isOutdated(error)) && (
          <Button kind="primary" busy={busy} onClick={() => run(sendOrReview)}>
            {busy ? 'Sending…' : label}
          </Button>
        )}
        <Button busy={busy} onClick={leave}>
          {isUnknown ? 'Dismiss' : 'Back'}
        </Button>
      </div>
    </>
  );
}

function Verdict({ verdict, message, approval }: Schemas['DryRun']): VNode {
  if (verdict === 'refused')
    return (
      <Notice tone="bad" title="This payment is not allowed">
        {sentences(message)}
      </Notice>
    );
  if (approval) return <NeedsApproval {...approval} />;
  return (
    <Notice tone="note" title="Ready to pay">
      This payment needs no approval. It cannot be reversed.
    </Notice>
  );
}
