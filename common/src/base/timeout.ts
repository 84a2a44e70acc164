const timedOut = (): Error => Object.assign(new Error('the request timed out'), { code: 'ETIMEDOUT' });

/** Settles like `work`, or rejects with `error()` after the timeout. The work is not cancelled. */
export function withTimeout<T>(work: Promise<T>, milliseconds: number, error: () => Error = timedOut): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(error()), milliseconds);
    work.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}

/** Settles like `work`, or resolves to undefined after the timeout. The work is not cancelled. */
export function waitAtMost<T>(work: Promise<T>, milliseconds: number): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, milliseconds, undefined);
    work.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}
