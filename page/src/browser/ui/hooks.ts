import { createContext } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { CancelledError } from '../api/errors.ts';

export interface Loading<T> {
  /** The last result, which stays while a later read fails. */
  readonly value?: T;
  readonly error?: unknown;
  reload(): void;
}

/**
 * Reads when the component is mounted. To read with other parameters, give the component another `key`.
 * @param pollSeconds the time until the next read, or false for none
 */
export function useLoad<T>(read: () => Promise<T>, pollSeconds?: (value: T) => number | false): Loading<T> {
  const [state, setState] = useState<{ value?: T; error?: unknown }>({});
  const [round, setRound] = useState(0);
  const reload = (): void => setRound((count) => count + 1);
  useEffect(() => {
    let isCurrent = true;
    read().then(
      (value) => isCurrent && setState({ value }),
      (error) => isCurrent && setState(({ value }) => ({ value, error })),
    );
    return () => {
      isCurrent = false;
    };
  }, [round]);
  useEffect(() => {
    const seconds = state.value !== undefined && pollSeconds?.(state.value);
    if (!seconds) return;
    const timer = setInterval(() => {
      if (document.hidden) return;
      clearInterval(timer);
      reload();
    }, seconds * 1000);
    return () => clearInterval(timer);
  }, [state]);
  useWindowEvent('online', () => state.error && reload());
  return { ...state, reload };
}

export interface Action {
  readonly busy: boolean;
  readonly error?: unknown;
  /** Does nothing while earlier work is running. Never rejects. */
  run(work: () => Promise<unknown>): Promise<void>;
}

/** Counts the running actions in a dialog, which stays open to show their outcome. */
export const DialogActions = createContext<{ current: number }>({ current: 0 });

export function useAction(): Action {
  const [state, setState] = useState<Omit<Action, 'run'>>({ busy: false });
  // State changes only with the next render, which can come after a second click.
  const running = useRef(false);
  const inDialog = useContext(DialogActions);
  const run: Action['run'] = async (work) => {
    if (running.current) return;
    running.current = true;
    inDialog.current += 1;
    setState({ busy: true });
    try {
      await work();
      setState({ busy: false });
    } catch (error) {
      setState({ busy: false, error: error instanceof CancelledError ? undefined : error });
    }
    running.current = false;
    inDialog.current -= 1;
  };
  return { ...state, run };
}

export function useWindowEvent(name: keyof WindowEventMap, listener: (event: Event) => unknown): void {
  useEffect(() => {
    addEventListener(name, listener);
    return () => removeEventListener(name, listener);
  });
}

let lastId = 0;

/** Preact's own IDs repeat in each root, and the password dialog is a root of its own. */
export const useId = (): string => useState(() => `id-${++lastId}`)[0];
