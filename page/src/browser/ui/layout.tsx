import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { OutcomeUnknownError, problemOf } from '../api/errors.ts';
import { DialogActions, type Loading, useId } from './hooks.ts';
import { pushView, useHeldView } from './navigation.ts';
import { counted } from './text.tsx';
import { adviceOf, sentences } from './wording.ts';

export type Tone = 'good' | 'note' | 'warn' | 'bad' | 'plain';
export interface Parent {
  readonly children?: ComponentChildren;
}

/** Takes the focus, so that a screen reader announces the view and a held Enter key confirms nothing. */
export function Heading({ title, children }: Parent & { title: string }): VNode {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    document.title = title;
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [title]);
  return (
    <div class="heading">
      <h1 ref={heading} tabIndex={-1}>
        {title}
      </h1>
      {children}
    </div>
  );
}

export function Badge({ tone, children }: Parent & { tone: Tone }): VNode {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function Notice({ tone, title, children }: Parent & { tone: Tone; title?: string }): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' || tone === 'warn' ? 'alert' : 'status'}>
      {title && <strong>{title}</strong>}
      {children}
    </div>
  );
}

export function errorText(error: unknown): string {
  const { action, retryAfterSeconds: wait } = problemOf(error) ?? {};
  const message = error instanceof Error ? error.message : String(error);
  return sentences(message, wait ? `Try again in ${counted(wait, 'second')}` : adviceOf(action));
}

export function Failure({ error, title }: { error: unknown; title?: string }): VNode | null {
  const isUnknown = error instanceof OutcomeUnknownError;
  return error === undefined ? null : (
    <Notice tone={isUnknown ? 'warn' : 'bad'} title={isUnknown ? 'Outcome unknown' : title}>
      {errorText(error)}
    </Notice>
  );
}

export function Loaded<T>({
  from,
  what,
  children,
}: {
  from: Loading<T>;
  what: string;
  children: (value: T) => ComponentChildren;
}): VNode {
  const { value, error, reload } = from;
  return (
    <>
      {error !== undefined && (
        <Notice tone="bad" title={value === undefined ? `Could not load ${what}` : 'This view may be out of date'}>
          {errorText(error)}{' '}
          <button type="button" class="link" onClick={reload}>
            Try again
          </button>
        </Notice>
      )}
      {value === undefined
        ? error === undefined && (
            <p class="empty" role="status">
              Loading {what}…
            </p>
          )
        : children(value)}
    </>
  );
}

/** A list of labelled values, without the empty ones. */
export function Facts({ of }: { of: Record<string, ComponentChildren> }): VNode {
  return (
    <dl>
      {Object.entries(of)
        .filter(([, value]) => value)
        .map(([label, value]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

/** @param onClose called for the Escape key. Without it, or while an action in the dialog runs, the dialog stays open. */
export function Dialog({ title, onClose, children }: Parent & { title: string; onClose?: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  const actions = useRef(0);
  const staysOpen = (): boolean => onClose === undefined || actions.current > 0;
  useHeldView(true);
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    dialog.current?.showModal();
    return () => queueMicrotask(() => opener?.focus());
  }, []);
  return (
    <dialog
      ref={dialog}
      aria-labelledby={id}
      onCancel={(event) => staysOpen() && event.preventDefault()}
      // A browser closes a dialog at the second Escape regardless.
      onClose={() => (staysOpen() ? dialog.current?.showModal() : onClose?.())}
    >
      <div class="stack">
        <h2 id={id}>{title}</h2>
        <DialogActions.Provider value={actions}>{children}</DialogActions.Provider>
      </div>
    </dialog>
  );
}

/** An open dialog would undo an ordinary link, as it undoes Back. */
export function DialogLink({ path, children }: Parent & { path: string }): VNode {
  const follow = (event: Event): void => {
    event.preventDefault();
    pushView(path);
  };
  return (
    <a href={`#/${path}`} onClick={follow}>
      {children}
    </a>
  );
}
