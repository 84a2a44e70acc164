import { z } from 'zod';
import { parseQuantity } from '../kube/quantity.ts';
import { integer, ratcheted, rules } from './common.ts';
import { celQuantity, quantity } from './quantity.ts';

export const LEDGER_RETENTION_DAYS = 400;

/** Size of the volume of a provisioned signer database, unless the HsmSigner declares one. */
export const DATABASE_VOLUME_BYTES = 5 * 2 ** 30;

/** Default share of a database volume that the ledger may use. The rest is for nonces, the audit log and the WAL. */
export const LEDGER_VOLUME_SHARE = 0.5;

export const ledger = z
  .strictObject({
    enabled: z
      .boolean()
      .optional()
      .describe(
        'Whether blocks are indexed. Statements and events work without. Defaults to true, unless `host` is set.',
      ),
    retentionDays: integer(1, 36_500)
      .optional()
      .describe(
        `Days of history to keep. Older blocks are not read, and older months are deleted. Raising it reads the missing blocks. Defaults to ${LEDGER_RETENTION_DAYS}.`,
      ),
    startBlock: integer(0, Number.MAX_SAFE_INTEGER)
      .optional()
      .describe(
        'First block to read, if it is within `retentionDays`. Earlier blocks that are already stored are kept. Defaults to the oldest block within `retentionDays`.',
      ),
    maxSize: rules(
      quantity,
      ratcheted({
        rule: `!${celQuantity('self')}.isLessThan(quantity('1Mi'))`,
        message:
          'maxSize must be at least 1Mi: write a unit such as 500Mi or 20Gi (20 is bytes, and 500m is half a byte)',
        check: (self) => (parseQuantity(self) ?? 0n) >= parseQuantity('1Mi')!,
      }),
    )
      .optional()
      .describe(
        "Size of the ledger's tables at which it stops storing blocks, such as 20Gi. Signing continues. Defaults to half of the volume of a provisioned or embedded database, and to no limit with `database.postgres`.",
      ),
  })
  .optional()
  .describe("The index of blocks and transactions in the signer's database, which `kubectl quorum query` reads.");

export function indexesLedger(spec: {
  readonly ledger?: z.output<typeof ledger>;
  readonly host?: object | undefined;
}): boolean {
  return spec.ledger?.enabled ?? spec.host === undefined;
}
