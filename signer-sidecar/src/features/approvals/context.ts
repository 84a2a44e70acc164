import type { PayloadStore } from '../../adapters/tessera/client.ts';
import type { AuditedStore } from '../audit/audited-change.ts';
import type { RefusalLog } from '../audit/refusals.ts';
import type { Freezes } from '../freezes/freezes.ts';
import type { OutcomeContext, ViewContext } from '../payments/context.ts';
import type { Payments } from '../payments/payments.ts';
import type { Authorization } from '../signing/authorization.ts';

export interface ApprovalContext extends AuditedStore, OutcomeContext, ViewContext {
  readonly organization: string;
  readonly privates: PayloadStore | undefined;
  readonly payments: Payments;
  readonly authorization: Authorization;
  readonly freezes: Freezes;
  readonly refusals: RefusalLog;
  readonly assertUsable: () => void;
}
