import type { Evidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { DoorClient, DoorTarget } from '../../../domain/gateway-client/client.ts';
import type { DoorSeen, ManagerStatus } from '../observations.ts';
import { metricsSeen } from './metrics-text.ts';
import type { Readings } from './readings.ts';

/** Requests to doors that are under way at once. */
const AT_ONCE = 16;

/** Where to ask, and what the answers are remembered by. */
export interface DoorAddress {
  readonly name: string;
  /** Names the pod: another pod's answers are not this one's. */
  readonly pod: string;
  readonly target: DoorTarget;
}

/** Evidence, status and metrics of a door, all at once. */
export async function askDoor(
  doors: DoorClient,
  readings: Readings,
  { name, pod, target }: DoorAddress,
): Promise<DoorSeen> {
  const [evidence, status, metrics] = await Promise.all([
    readings.look(`evidence ${pod}`, () => doors.evidence(target)),
    readings.look(`status ${pod}`, () => doors.status(target)),
    readings.look(`metrics ${pod}`, async () => metricsSeen(await doors.metrics(target))),
  ]);
  return { name, evidence, status, metrics };
}

/** The same of a transaction manager's companion, which has other words for its status. */
export async function askCompanion(
  doors: DoorClient,
  readings: Readings,
  { pod, target }: DoorAddress,
): Promise<{ evidence: Reading<Evidence>; status: Reading<ManagerStatus> }> {
  const [evidence, status] = await Promise.all([
    readings.look(`evidence ${pod}`, () => doors.evidence(target)),
    readings.look(`status ${pod}`, async () => (await doors.status(target)) as unknown as ManagerStatus),
  ]);
  return { evidence, status };
}

/** Does the work for each, few at a time, in order. */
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
