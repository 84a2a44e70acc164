import { percentile } from './statistics.ts';

export interface OpenLoop {
  readonly goodPerSecond: number;
  readonly failed: number;
  /** Latency of successful requests in ms, from their scheduled send time, so generator delay is included. */
  readonly p50: number;
  readonly p99: number;
  /** 99th percentile of the generator's own delay, in ms. */
  readonly late99: number;
}

/** Sends at a fixed rate without waiting for responses, then waits for the last one. `one` rejects on failure. */
export async function openLoop(
  perSecond: number,
  seconds: number,
  one: (index: number) => Promise<unknown>,
): Promise<OpenLoop> {
  const total = Math.round(perSecond * seconds);
  const latencies: number[] = [];
  const late: number[] = [];
  const pending: Promise<void>[] = [];
  let failed = 0;
  const started = performance.now();
  for (let index = 0; index < total; ) {
    const due = Math.min(total, Math.floor(((performance.now() - started) / 1000) * perSecond) + 1);
    for (; index < due; index++) {
      const at = started + (index / perSecond) * 1000;
      late.push(performance.now() - at);
      pending.push(
        one(index).then(
          () => void latencies.push(performance.now() - at),
          () => void failed++,
        ),
      );
    }
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  // The rate covers only the sending period, so requests that are still pending do not count as successful.
  const took = (performance.now() - started) / 1000;
  const good = latencies.length;
  await Promise.all(pending);
  return {
    goodPerSecond: good / took,
    failed,
    p50: percentile(latencies, 50),
    p99: percentile(latencies, 99),
    late99: percentile(late, 99),
  };
}
