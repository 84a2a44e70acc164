/** The problems, the progress and the result of a payment file. */
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { isInDoubt, problemOf } from '../api/errors.ts';
import { type TabStore, tabStore } from '../api/tab-store.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button } from '../ui/form.tsx';
import { useWindowEvent } from '../ui/hooks.ts';
import { Dialog, Failure, Notice } from '../ui/layout.tsx';
import { type Columns, Table } from '../ui/table.tsx';
import { counted, Text } from '../ui/text.tsx';
import { adviceOf, sentences } from '../ui/wording.ts';
import { ACCEPTED_DOUBT } from './terms.tsx';

export type PaymentFile = Schemas['PaymentFile'];

const PROBLEMS: Columns<Schemas['FileProblem']> = {
  Line: ({ line }) => line ?? 'File',
  Column: ({ column }) => <Text of={column} />,
  Problem: ({ message, action, accepted }) =>
    sentences(accepted ? ACCEPTED_DOUBT : undefined, message, adviceOf(action)),
};

export function FileProblems({
  kind,
  of = [],
  unlisted = 0,
}: {
  kind: 'error' | 'warning';
  of?: Schemas['FileProblem'][];
  unlisted?: number;
}): VNode | null {
  return of.length === 0 ? null : (
    <div class="problems">
      <Notice tone={kind === 'error' ? 'bad' : 'warn'} title={`The file has ${counted(of.length + unlisted, kind)}`}>
        {unlisted > 0
          ? `${of.length} of them are listed. Correct these, and check the file again to see the others.`
          : undefined}
      </Notice>
      <Table what={`${kind}s`} columns={PROBLEMS} rows={of} perPage={20} />
    </div>
  );
}

export const unlistedIn = ({ errors = [], errorCount = errors.length }: Partial<Schemas['Problem']> = {}): number =>
  errorCount - errors.length;

export function FileFailure({ error }: { error: unknown }): VNode {
  const errors = problemOf(error)?.errors;
  return errors?.length ? (
    <FileProblems kind="error" of={errors} unlisted={unlistedIn(problemOf(error))} />
  ) : (
    <Failure error={error} />
  );
}

export function FileResult({ state, count, signed, errors, unattended }: PaymentFile): VNode | null {
  if (state === 'paid')
    return (
      <Notice tone="good" title="Every row is paid">
        The network has confirmed {counted(count, 'payment')}.
      </Notice>
    );
  if (state === 'awaiting_approval') return null;
  if (unattended) return <Notice tone="note">The gateway is paying the approved file. You can close this page.</Notice>;
  return (
    <>
      <Notice tone="warn" title="The file is not finished">
        {signed} of {counted(count, 'row')} were signed. Sending the file again pays only the unpaid rows.
      </Notice>
      <FileProblems kind="error" of={errors} />
    </>
  );
}

/** Holds the name of a file whose run has begun and is not known to have ended. */
export const openFile = ({ issuer, subject }: Schemas['Actor']): TabStore<string> => tabStore('file', issuer, subject);

/** `unsent` also stands for a file whose requests were all refused. */
type Outcome = 'unsent' | 'unknown' | PaymentFile;

interface FileRun {
  readonly outcome: Outcome;
  readonly dialog: VNode | undefined;
  /** Repeats a request while the file is being paid, or until the user stops. */
  drive(send: (last?: PaymentFile) => Promise<PaymentFile>): Promise<PaymentFile>;
}

export function useFileRun(name: string): FileRun {
  const store = openFile(useApp().me);
  const [outcome, setOutcome] = useState<Outcome>('unsent');
  const [progress, setProgress] = useState<Partial<PaymentFile>>();
  const stopped = useRef(false);
  useWindowEvent('beforeunload', (event) => progress && event.preventDefault());
  const drive: FileRun['drive'] = async (send) => {
    const earlierFile = store.read();
    let last: PaymentFile | undefined;
    stopped.current = false;
    store.write(name);
    setOutcome('unknown');
    setProgress({});
    try {
      last = await send();
      while (last.state === 'paying' && !last.unattended && !stopped.current) {
        setProgress(last);
        // A gateway that is shutting down responds at once.
        await new Promise((resolve) => setTimeout(resolve, 200));
        last = await send(last);
      }
      if (last.state !== 'paying' || last.unattended) store.clear();
      setOutcome(last);
      return last;
    } catch (error) {
      if (isInDoubt(error)) throw error;
      // A refused request signs nothing, so what was known before it still holds.
      setOutcome(last ? { ...last, rows: undefined } : outcome);
      if (!last) earlierFile === undefined ? store.clear() : store.write(earlierFile);
      throw error;
    } finally {
      setProgress(undefined);
    }
  };
  const stop = (): void => {
    stopped.current = true;
    setProgress({ ...progress });
  };
  const dialog = progress && (
    <Dialog title="Sending the file">
      <progress aria-label="Signed rows" max={progress.count ?? 1} value={progress.signed ?? 0} />
      <p role="status">
        {progress.count && `${progress.signed} of ${counted(progress.count, 'row')} signed. `}Keep this page open.
      </p>
      <Button busy={stopped.current} onClick={stop}>
        {stopped.current ? 'Stopping…' : 'Stop after the current rows'}
      </Button>
    </Dialog>
  );
  return { outcome, dialog, drive };
}
