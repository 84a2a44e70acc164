/** Makes the browser's Back button agree with what the page is doing. */
import { useLayoutEffect } from 'preact/hooks';
import { useWindowEvent } from './hooks.ts';

const STEP = 'step';

let holds = 0;
let held: { readonly state: unknown; readonly href: string };

// This listener is the first, so the others see the restored entry.
addEventListener('popstate', () => holds > 0 && history.pushState(held.state, '', held.href));

/** Undoes Back and Forward while a request or a dialog belongs to the current view. */
export function useHeldView(isHeld: boolean): void {
  useLayoutEffect(() => {
    if (!isHeld) return;
    if (holds++ === 0) held = { state: history.state, href: location.href };
    return () => void holds--;
  }, [isHeld]);
}

/**
 * Gives a review its own history entry, so that Back returns to its form.
 * @returns the function that removes the entry, for the page's own Back button
 */
export function useStep(onBack: () => unknown): () => void {
  useLayoutEffect(() => {
    if (history.state !== STEP) history.pushState(STEP, '');
  }, []);
  useWindowEvent('popstate', () => history.state === STEP || holds > 0 || onBack());
  return () => (history.state === STEP ? history.back() : onBack());
}

/** Shows a view in place of the current step, so that Back does not offer a finished payment again. */
export function replaceView(path: string): void {
  history.replaceState(null, '', `#/${path}`);
  dispatchEvent(new Event('hashchange'));
}

export function pushView(path: string): void {
  history.pushState(null, '');
  replaceView(path);
}
