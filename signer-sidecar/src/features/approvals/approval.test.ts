import { expectTypeOf, test } from 'vitest';
import type { CallRequest, Signable, Transfer } from '../payments/transfer.ts';
import type { Approval, CallApproval, ListedApproval } from './approval.ts';

// `npm run check` fails if one of these does not hold.
test('a call is no transfer, and a listed call cannot be signed', () => {
  type Listed = Extract<ListedApproval, { kind: 'call' }>;
  type RequestFor<Stored> = Stored & Pick<CallRequest, 'account'>;
  expectTypeOf<CallRequest>().not.toExtend<Transfer>();
  expectTypeOf<CallRequest>().not.toHaveProperty('recipient');
  expectTypeOf<RequestFor<CallApproval>>().toExtend<Signable>();
  expectTypeOf<RequestFor<Listed>>().not.toExtend<Signable>();
  expectTypeOf<Listed>().not.toExtend<Approval>();
});
