/** Shares the result of `read` among the calls of the next `ms` milliseconds. A failure is not kept. */
export function cached<T>(read: () => Promise<T>, ms = 1_000): () => Promise<T> {
  let last: { at: number; result: Promise<T> } | undefined;
  return () => {
    const now = performance.now();
    if (last === undefined || now - last.at > ms) {
      last = { at: now, result: read() };
      last.result.catch(() => {
        last = undefined;
      });
    }
    return last.result;
  };
}
