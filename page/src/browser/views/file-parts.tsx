/** The problems, the progress and the result of a payment file. */
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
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
}: {
  kind: 'error' | 'warning';
  of?: Schemas['FileProblem'][];
}): VNode | null {
  return of.length === 0 ? null : (
    <div class="problems">
      <Notice tone={kind === 'error' ? 'bad' : 'warn'} title={`The file has ${counted(of.length, kind)}`} />
      <Table what={`${kind}s`} columns={PROBLEMS} rows={of} perPage={20} />
    </div>
  );
}

export function FileFailure({ error }: { error: unknown }): VNode {
  const errors = problemOf(error)?.errors;
  return errors?.length ? <FileProblems kind="error" of={errors} /> : <Failure error={error} />;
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

interface FileRun {
  /** The last response. Absent after an error, because the rows may have changed since. */
  readonly result: PaymentFile | undefined;
  readonly dialog: VNode | undefined;
  /** Repeats a request while the file is being paid, or until the user stops. */
  drive(send: (last?: PaymentFile) => Promise<PaymentFile>): Promise<PaymentFile>;
}

export function useFileRun(): FileRun {
  const [result, setResult] = useState<PaymentFile>();
  const [progress, setProgress] = useState<Partial<PaymentFile>>();
  const stopped = useRef(false);
  useWindowEvent('beforeunload', (event) => progress && event.preventDefault());
  const drive: FileRun['drive'] = async (send) => {
    stopped.current = false;
    setResult(undefined);
    setProgress({});
    try {
      let last = await send();
      while (last.state === 'paying' && !last.unattended && !stopped.current) {
        setProgress(last);
        // A gateway that is shutting down responds at once.
        await new Promise((resolve) => setTimeout(resolve, 200));
        last = await send(last);
      }
      setResult(last);
      return last;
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
  return { result, dialog, drive };
}
