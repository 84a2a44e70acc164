import { printable } from '@quorum-operator/common/base/printable.ts';
import type { Accepting } from '@quorum-operator/common/contracts/acceptance.ts';
import type { DecimalMark } from '@quorum-operator/common/formats/decimal-mark.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { isOutdated, problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { base64Of } from '../ui/files.ts';
import { Button, type Fields, Form, Input, Select } from '../ui/form.tsx';
import { useAction } from '../ui/hooks.ts';
import { Heading, Loaded, Notice } from '../ui/layout.tsx';
import { replaceView, useHeldView, useStep } from '../ui/navigation.ts';
import { amountOf, counted, Text } from '../ui/text.tsx';
import { acceptingAfter } from './doubts.tsx';
import {
  FileFailure,
  FileProblems,
  FileResult,
  openFile,
  type PaymentFile,
  unlistedIn,
  useFileRun,
} from './file-parts.tsx';
import { isUnderWay, RepeatedFile, WaitingRequests, waitingRequests } from './file-repeated.tsx';
import { FileReview } from './file-review.tsx';
import { PayeeOffer, unknownRecipients } from './payee-offer.tsx';
import { SendReference, SourceFields, sourceOf, useAssets } from './source.tsx';
import { NeedsApproval, ReviewAgain, sourceFacts } from './terms.tsx';

interface Checked {
  readonly name: string;
  /** The bytes are read once, so that a later change on the disk is not paid. */
  readonly body: ReturnType<typeof sourceOf> & { file: string; decimalMark?: DecimalMark };
  readonly dryRun: PaymentFile;
  /** Remembers the doubts that the user accepted for the dry run. */
  readonly accepting: Accepting;
  /** Repeats the dry run of the same bytes. */
  again(refusal: unknown): Promise<void>;
  /** Why the previous review was refused. */
  readonly refusal: unknown;
}

export function PayFile(): VNode {
  const app = useApp();
  const assets = useAssets();
  const [checked, setChecked] = useState<Checked>();
  const [refused, setRefused] = useState<Schemas['Problem']>();
  const interrupted = openFile(app.me).read();
  const waiting = waitingRequests(refused?.errors);
  const check = async (fields: Fields, form: FormData): Promise<void> => {
    const file = form.get('file') as File;
    const body = {
      ...sourceOf(fields),
      decimalMark: fields.decimalMark as DecimalMark | undefined,
      file: await base64Of(file),
    };
    await review(file.name, body);
  };
  const review = async (name: string, body: Checked['body'], refusal?: unknown): Promise<void> => {
    setRefused(undefined);
    const accepting = acceptingAfter();
    try {
      const dryRun = await accepting((accept) =>
        app.api.call('post', '/v1/payment-files', { body: { ...body, accept, dryRun: true } }),
      );
      if (name === interrupted || refusal) openFile(app.me).clear();
      setChecked({ name, body, dryRun, accepting, refusal, again: (error) => review(name, body, error) });
    } catch (error) {
      setChecked(undefined);
      if (!problemOf(error)?.errors?.length) throw error;
      setRefused(problemOf(error));
    }
  };
  return (
    <>
      {checked && <Confirmation key={checked.dryRun.run} {...checked} onBack={() => setChecked(undefined)} />}
      <div class="stack narrow" hidden={checked !== undefined}>
        {!checked && <Heading key={waiting.length} title="Pay a file" />}
        <WaitingRequests of={waiting} />
        {interrupted && (
          <Notice tone="warn" title="A file was interrupted">
            <Text of={interrupted} /> may be paid in part, or wait for approval. Check the same file again to see its
            state, and to pay the rest.
          </Notice>
        )}
        <Loaded from={assets} what="the tokens">
          {(known) => (
            <div class="card">
              <Form submit="Check file" onSubmit={check}>
                <Input
                  label="Payment file"
                  name="file"
                  type="file"
                  accept=".csv,.tsv,.txt"
                  required
                  hint="A CSV file with the columns recipient, amount and reference. A token column overrides the token below."
                />
                <SourceFields assets={known} paying />
                <DecimalMarkField />
                <SendReference />
              </Form>
            </div>
          )}
        </Loaded>
        <PayeeOffer addresses={refused?.recipients ?? []} />
        <FileProblems
          kind="error"
          of={refused?.errors?.filter((error) => !waiting.includes(error))}
          unlisted={unlistedIn(refused)}
        />
      </div>
    </>
  );
}

const MARKS = { '': 'Detect from the file', point: 'Point, as in 1,250.50', comma: 'Comma, as in 1.250,50' };

function DecimalMarkField(): VNode {
  const [mark, setMark] = useState('');
  return (
    <Select label="Decimal mark" name="decimalMark" value={mark} onChange={setMark} options={Object.entries(MARKS)} />
  );
}

const hasChanged = (error: unknown): boolean =>
  isOutdated(error) || problemOf(error)?.errors?.[0]?.reason === 'file_changed';

function Confirmation({ name, body, dryRun, accepting, again, refusal, onBack }: Checked & { onBack(): void }): VNode {
  const { api, can } = useApp();
  const { busy, error, run } = useAction();
  const { outcome, dialog, drive } = useFileRun(name);
  const isSent = outcome !== 'unsent';
  const result = typeof outcome === 'string' ? undefined : outcome;
  const back = useStep(onBack);
  useHeldView(busy);
  const pay = async (): Promise<void> => {
    await api.unlock();
    // `run` makes the gateway refuse rows that resolve to other addresses or amounts than in the dry run.
    const { state, approval, unattended } = await drive((last = dryRun) =>
      accepting((accept) =>
        api.call('post', '/v1/payment-files', {
          body: {
            ...body,
            accept,
            fileName: printable(name),
            reviewedVersion: dryRun.policyVersion,
            run: last.run,
            wait: 5,
          },
          signs: true,
        }),
      ),
    );
    if ((state === 'awaiting_approval' || unattended) && can.approvals) replaceView(`approvals/${approval?.id}`);
  };
  const { account, totals, unpaid, count, warnings, approval } = dryRun;
  const due = unpaid.reduce((sum, total) => sum + total.count, 0);
  const needsApproval = (result ?? dryRun).state.endsWith('_approval');
  const label = isSent ? 'Check and finish' : needsApproval ? 'Request approval' : `Pay ${counted(due, 'row')}`;
  const isOpen = due > 0 && !isUnderWay(dryRun);
  const more = {
    'Left to pay': !isSent && due < count && unpaid.map(amountOf).join(', '),
    'Decimal mark': body.decimalMark && MARKS[body.decimalMark],
    ...sourceFacts({ ...body, account }),
  };
  return (
    <>
      {/* The end of a run scrolls to the top, where its outcome is. */}
      <Heading key={!busy && (isSent || error !== undefined)} title={isSent ? 'Payment file' : 'Review file'} />
      {!isSent && <ReviewAgain after={refusal} />}
      {!isSent && <RepeatedFile {...dryRun} />}
      {!isSent && error !== undefined && (
        <Notice tone="note" title="The file was refused">
          This attempt paid nothing.
        </Notice>
      )}
      {result && <FileResult {...result} />}
      {isSent && !busy && !result && (
        <Notice tone="warn" title="Outcome unknown">
          {needsApproval
            ? 'The approval may have been requested. “Check and finish” shows the request, or makes it.'
            : 'Some rows may be paid. “Check and finish” pays only the others.'}
        </Notice>
      )}
      <FileFailure error={error} />
      {isOpen && needsApproval && approval && <NeedsApproval {...approval} />}
      {!isSent && <PayeeOffer addresses={unknownRecipients(dryRun)} />}
      <FileReview
        {...{ name, totals, warnings, more }}
        rows={result?.rows ?? dryRun.rows}
        withState={!isSent || result?.rows !== undefined}
      />
      <div class="actions decision">
        {isOpen && (!result || result.state === 'paying') && (
          <Button
            kind="primary"
            busy={busy}
            onClick={() =>
              run(() => pay().catch((error) => (hasChanged(error) ? again(error) : Promise.reject(error))))
            }
          >
            {label}
          </Button>
        )}
        <Button busy={busy} onClick={back}>
          Back
        </Button>
      </div>
      {dialog}
    </>
  );
}
