import { until } from '@quorum-operator/common/test/until.ts';

/** Waits for two seconds without writes, so that reconciles triggered by the operator's own writes have finished. */
export function settledWrites(read: () => Promise<string[]>, timeoutMs?: number): Promise<string[]> {
  let last: string[] | undefined;
  const settled = async (): Promise<string[] | undefined> => {
    const before = last;
    last = await read();
    return last.length === before?.length ? last : undefined;
  };
  return until(settled, () => `the writes to end: ${last?.slice(-12).join('; ')}`, timeoutMs, 2000);
}
