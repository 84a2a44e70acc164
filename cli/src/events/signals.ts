import { cleanUp, SIGNALS } from '../base/cleanup.ts';

/** Runs work that a signal waits for. */
export type Uninterrupted = <T>(work: () => Promise<T>) => Promise<T>;

let isSignalled = false;

export const isExiting = (): boolean => isSignalled;

/** Makes a signal end the process with `code`, also as process 1 of a container. A second signal does not wait. */
export function exitOnSignal(code: number): Uninterrupted {
  let isBusy = false;
  const exit = (): Promise<never> => cleanUp().then(() => process.exit(code));
  for (const signal of SIGNALS) {
    process.on(signal, () => {
      if (!isBusy || isSignalled) void exit();
      isSignalled = true;
    });
  }
  return async (work) => {
    if (isSignalled) return exit();
    isBusy = true;
    const result = await work().finally(() => {
      isBusy = false;
    });
    return isSignalled ? exit() : result;
  };
}
