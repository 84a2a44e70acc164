import { statfsSync } from 'node:fs';
import { DATABASE_VOLUME_BYTES, LEDGER_VOLUME_SHARE } from '@quorum-operator/common/api/ledger.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';

/** `backfill`: only new blocks are stored. `all`: no blocks are stored. */
export type Pause = 'none' | 'backfill' | 'all';

/** Backfills stop early, so that old blocks do not take all the room from new ones. */
const BACKFILL_SHARE = 0.9;

export function pauseAt(bytes: number, maxBytes: number): Pause {
  if (bytes >= maxBytes) return 'all';
  return bytes >= maxBytes * BACKFILL_SHARE ? 'backfill' : 'none';
}

/**
 * Returns the ledger's size limit in bytes, or Infinity. The operator leaves the default out of the configuration,
 * because gateways of earlier versions refuse unknown fields.
 */
export function sizeLimit({ ledger, signer, node }: Pick<GatewayConfig, 'ledger' | 'signer' | 'node'>): number {
  if (ledger.maxBytes !== undefined) return ledger.maxBytes;
  if (signer === undefined) return Number.POSITIVE_INFINITY;
  const { database, name } = signer;
  if (database.kind === 'embedded') return volumeBytes(database.directory) * LEDGER_VOLUME_SHARE;
  const isProvisioned = database.host === `${objectNames.postgres(name)}.${node.namespace}.svc`;
  return isProvisioned ? DATABASE_VOLUME_BYTES * LEDGER_VOLUME_SHARE : Number.POSITIVE_INFINITY;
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
