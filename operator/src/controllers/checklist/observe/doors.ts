import type { Evidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { DoorClient, DoorTarget } from '../../../domain/gateway-client/client.ts';
import type { DoorSeen, ManagerStatus } from '../observations.ts';
import { metricsSeen } from './metrics-text.ts';
import type { Readings } from './readings.ts';

/** Maximum number of concurrent requests to gateways. */
const AT_ONCE = 16;

/** Address of a gateway, and the cache key of its responses. */
export interface DoorAddress {
  readonly name: string;
  /** Identifies the pod, so that a replacement pod does not inherit cached responses. */
  readonly pod: string;
  readonly target: DoorTarget;
}

/** Reads a gateway's evidence, status and metrics concurrently. */
export async function askDoor(
  gateways: DoorClient,
  readings: Readings,
  { name, pod, target }: DoorAddress,
): Promise<DoorSeen> {
  const [evidence, status, metrics] = await Promise.all([
    readings.look(`evidence ${pod}`, () => gateways.evidence(target)),
    readings.look(`status ${pod}`, () => gateways.status(target)),
    readings.look(`metrics ${pod}`, async () => metricsSeen(await gateways.metrics(target))),
  ]);
  return { name, evidence, status, metrics };
}

/** Reads a Tessera sidecar's evidence and status. Its status has a different shape from a gateway's. */
export async function askCompanion(
  gateways: DoorClient,
  readings: Readings,
  { pod, target }: DoorAddress,
): Promise<{ evidence: Reading<Evidence>; status: Reading<ManagerStatus> }> {
  const [evidence, status] = await Promise.all([
    readings.look(`evidence ${pod}`, () => gateways.evidence(target)),
    readings.look(`status ${pod}`, async () => (await gateways.status(target)) as unknown as ManagerStatus),
  ]);
  return { evidence, status };
}

/** Maps items with limited concurrency, keeping their order. */
export async function eachOf<T, R>(items: readonly T[], work: (item: T, index: number) => Promise<R>): Promise<R[]> {
  const results = new Array<R>(items.length);
  let next = 0;
  const worker = async () => {
    while (next < items.length) {
      const index = next;
      next += 1;
      results[index] = await work(items[index]!, index);
    }
  };
  await Promise.all(Array.from({ length: Math.min(AT_ONCE, items.length) }, worker));
  return results;
}
