/** An AbortSignal that fires at a timeout or with its parent signal. `clear` releases the timer and listener. */
export interface Deadline {
  readonly signal: AbortSignal;
  /** Whether the timeout caused the abort, rather than the parent signal. */
  readonly expired: boolean;
  /** Restarts the timer. */
  touch(): void;
  /** Pauses the timer while `work` is pending, then restarts it. */
  suspend<T>(work: Promise<T>): Promise<T>;
  clear(): void;
}

export function deadline(milliseconds: number, parent?: AbortSignal): Deadline {
  const controller = new AbortController();
  let expired = false;
  let suspended = false;
  const expire = () => {
    if (suspended) return;
    expired = true;
    controller.abort(new DOMException(`no answer within ${milliseconds / 1000} s`, 'TimeoutError'));
  };
  const timer = setTimeout(expire, milliseconds);
  const follow = () => controller.abort(parent?.reason);
  parent?.addEventListener('abort', follow, { once: true });
  if (parent?.aborted === true) {
    follow();
  }
  return {
    signal: controller.signal,
    get expired() {
      return expired;
    },
    touch: () => void timer.refresh(),
    suspend(work) {
      suspended = true;
      return work.finally(() => {
        suspended = false;
        timer.refresh();
      });
    },
    clear: () => {
      clearTimeout(timer);
      parent?.removeEventListener('abort', follow);
    },
  };
}

/** Resolves after the delay, or as soon as the signal aborts. Never rejects. */
export function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) {
      resolve();
      return;
    }
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, milliseconds);
    signal?.addEventListener('abort', end, { once: true });
  });
}

export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) {
      resolve();
    } else {
      signal.addEventListener('abort', () => resolve(), { once: true });
    }
  });
}
