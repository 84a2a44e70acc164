import { statfsSync } from 'node:fs';
import { LEDGER_VOLUME_SHARE } from '@quorum-operator/common/api/ledger.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';

/** `backfill`: only new blocks are stored. `all`: no blocks are stored. */
export type Pause = 'none' | 'backfill' | 'all';

/** Backfills stop early, so that old blocks do not take all the room from new ones. */
const BACKFILL_SHARE = 0.9;

export function pauseAt(bytes: number, maxBytes: number): Pause {
  if (bytes >= maxBytes) return 'all';
  return bytes >= maxBytes * BACKFILL_SHARE ? 'backfill' : 'none';
}

/** Returns the ledger's size limit in bytes, or Infinity. Only the gateway knows the volume of an embedded database. */
export function sizeLimit({ ledger, signer }: Pick<GatewayConfig, 'ledger' | 'signer'>): number {
  if (ledger.maxBytes !== undefined) return ledger.maxBytes;
  if (signer?.database.kind !== 'embedded') return Number.POSITIVE_INFINITY;
  return volumeBytes(signer.database.directory) * LEDGER_VOLUME_SHARE;
}

function volumeBytes(directory: string): number {
  try {
    const { blocks, bsize } = statfsSync(directory);
    return blocks * bsize || Number.POSITIVE_INFINITY;
  } catch {
    // The database is in memory, or reports the fault itself.
    return Number.POSITIVE_INFINITY;
  }
}
