/** Shows a dialog that a request waits for. The view behind it keeps its state. */
import { render, type VNode } from 'preact';
import { CancelledError } from '../api/errors.ts';

const cancellers = new Set<() => void>();

export function cancelPrompts(): void {
  for (const cancel of cancellers) cancel();
}

export function prompt<T>(view: (resolve: (result: T) => void, cancel: () => void) => VNode): Promise<T> {
  const host = document.body.appendChild(document.createElement('div'));
  let cancel: () => void;
  return new Promise<T>((resolve, reject) => {
    cancel = () => reject(new CancelledError());
    cancellers.add(cancel);
    render(view(resolve, cancel), host);
  }).finally(() => {
    cancellers.delete(cancel);
    render(null, host);
    host.remove();
  });
}
