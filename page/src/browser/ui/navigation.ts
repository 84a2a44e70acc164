/** Makes the browser's Back button agree with what the page is doing. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { useWindowEvent } from './hooks.ts';

const STEP = 'step';

let holds = 0;
let held: { readonly state: unknown; readonly href: string };

// This listener is the first, so the others see the restored entry.
addEventListener('popstate', () => holds > 0 && history.pushState(held.state, '', held.href));

function holdView(): () => void {
  if (holds++ === 0) held = { state: history.state, href: location.href };
  return () => void holds--;
}

/** Undoes Back and Forward while a request or a dialog belongs to the current view. */
export function useHeldView(isHeld: boolean): void {
  useLayoutEffect(() => (isHeld ? holdView() : undefined), [isHeld]);
}

/**
 * Keeps the user at the view that shows the outcome of a write, and has the browser ask before it leaves the page.
 * @returns the function that ends this
 */
export function holdForWrite(): () => void {
  const release = holdView();
  const ask = (event: Event): void => event.preventDefault();
  addEventListener('beforeunload', ask);
  return () => {
    removeEventListener('beforeunload', ask);
    release();
  };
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

type Query = Readonly<Record<string, string | undefined>>;

const queryText = (): string => location.hash.split('?')[1] ?? '';

let current = { query: queryText(), visit: 0 };

/** Reads `#/path/id?query`. `visit` changes when the user navigates to another query, but not when a view sets its own. */
export function currentView(): { path?: string; id?: string; visit: number } {
  if (queryText() !== current.query) current = { query: queryText(), visit: current.visit + 1 };
  const [, path, id] = /^#\/([^/?]+)(?:\/([^?]+))?/.exec(location.hash) ?? [];
  return { path, id, visit: current.visit };
}

/** A review or a dialog does not outlive Back or a reload, so neither do its filters and pages. */
const isTransient = (): boolean => holds > 0 || history.state === STEP;

const readQuery = (): Query => (isTransient() ? {} : Object.fromEntries(new URLSearchParams(queryText())));

function writeQuery(values: Query): void {
  if (isTransient()) return;
  const query = String(new URLSearchParams(Object.entries(values).filter(([, value]) => value) as string[][]));
  history.replaceState(history.state, '', `${location.hash.split('?')[0] || '#/'}${query && `?${query}`}`);
  current = { ...current, query: queryText() };
}

/** A view's filters, which are kept in the URL for Back and a reload. Setting them returns its lists to their first page. */
export function useFilters(): [Query, (filters: Query) => void] {
  const [filters, setFilters] = useState(readQuery);
  const set = (next: Query): void => {
    writeQuery(next);
    setFilters(next);
  };
  return [filters, set];
}

/** The position in one list, which is kept in the URL while the view shows that list. */
export function usePosition(list: string): [string, (position: string) => void] {
  const name = `at-${list.replaceAll(' ', '-')}`;
  const [position, setPosition] = useState(() => readQuery()[name] ?? '');
  const keep = (next: string): void => writeQuery({ ...readQuery(), [name]: next });
  useLayoutEffect(() => {
    const view = JSON.stringify(currentView());
    return () => void (name in readQuery() && view === JSON.stringify(currentView()) && keep(''));
  }, []);
  const set = (next: string): void => {
    keep(next);
    setPosition(next);
  };
  return [position, set];
}
