import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { readKeySecrets } from '../../../domain/tessera/gather-keys.ts';
import type { KeyObservation } from '../observations.ts';
import type { Readings } from './readings.ts';

/** Minimum interval between reads of uncached key Secrets: once per round, however often pods change. */
const INTERVAL_SECONDS = 15;

export function observeTesseraKeys(
  deps: ReadDeps,
  readings: Readings,
  { status: _, ...declared }: TesseraNode,
): Promise<Reading<readonly KeyObservation[]>> {
  const { name, namespace = '' } = declared.metadata;
  return readings.readCached(`keys ${namespace}/${name}`, INTERVAL_SECONDS, async () => {
    const keys = Map.groupBy(await readKeySecrets(deps, declared), ({ lineage }) => lineage);
    return [...keys.values()].flatMap((oldestFirst) =>
      oldestFirst.toReversed().map((key): KeyObservation => {
        if (key.kind !== 'ok') return { name: key.name };
        const { name, publicKey, createdAt } = key;
        return { name, publicKey, ...(createdAt === undefined ? {} : { createdAt }) };
      }),
    );
  });
}
