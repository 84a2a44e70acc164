import type { HsmSignerSpec } from '@quorum-operator/common/api/hsm-signer.ts';
import {
  DATABASE_VOLUME_BYTES,
  indexesLedger,
  LEDGER_RETENTION_DAYS,
  LEDGER_VOLUME_SHARE,
} from '@quorum-operator/common/api/ledger.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import type { GatewaySigner } from './config.ts';

/** By default, the ledger may use a share of a provisioned database's volume. */
export function ledgerSettings(spec: Pick<HsmSignerSpec, 'ledger' | 'database' | 'host'>): GatewaySigner['ledger'] {
  const { ledger, database } = spec;
  const volume = bytesOf(database.provision?.storage.size) ?? DATABASE_VOLUME_BYTES;
  const ofVolume = database.provision && Math.floor(volume * LEDGER_VOLUME_SHARE);
  return {
    enabled: indexesLedger(spec) ? undefined : false,
    retentionDays: ledger?.retentionDays ?? LEDGER_RETENTION_DAYS,
    startBlock: ledger?.startBlock || undefined,
    maxBytes: bytesOf(ledger?.maxSize) ?? ofVolume,
  };
}

function bytesOf(quantity: string | number | undefined): number | undefined {
  const nano = parseQuantity(quantity);
  return nano === undefined ? undefined : Math.min(Number(nano / 10n ** 9n), Number.MAX_SAFE_INTEGER);
}
