import type { AuditedStore } from '../audit/audited-change.ts';
import type { PartyContext } from '../doubts/parties.ts';
import type { Freezes } from '../freezes/freezes.ts';
import type { GasBounds } from '../gas/gas-bounds.ts';
import type { PaymentContext } from '../payments/context.ts';
import type { Authorization } from '../signing/authorization.ts';
import type { Signatures } from '../signing/signatures.ts';

export interface SendContext extends PaymentContext, AuditedStore, PartyContext {
  readonly authorization: Authorization;
  readonly signatures: Signatures;
  readonly freezes: Freezes;
  /** Throws RpcError if the database, the accounts or the HSM are unavailable. */
  readonly assertUsable: () => void;
  readonly gasBounds: GasBounds;
}
