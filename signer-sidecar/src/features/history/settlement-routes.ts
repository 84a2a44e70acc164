import { z } from 'zod';
import { throwDatabaseError } from '../../base/errors.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { requiredReason, userSchema } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { type SettlementContext, settlePayment } from './settle.ts';

export const settlementSchema = z
  .strictObject({ by: userSchema, at: z.iso.datetime(), reason: z.string() })
  .meta({ description: 'Set if an administrator decided the outcome, because the chain does not show it.' });

const settleBody = z.strictObject({
  paid: z.boolean().meta({ description: 'Whether the recipient was paid. False frees the reference.' }),
  reason: requiredReason.meta({ description: 'The evidence, for the record and the audit log.' }),
});

const settled = z.strictObject({
  id: z.uuid(),
  outcome: z.enum(['moved', 'not_moved']),
  settlement: settlementSchema,
  warnings: z.array(
    z.strictObject({ reason: z.literal('duplicate_payment'), message: z.string(), transactionId: z.uuid() }),
  ),
});

export function settlementRoutes(context: SettlementContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/transactions/{id}/settle',
      quorum: 'settle',
      scope: ADMIN_SCOPE,
      summary: 'Records an unconfirmed payment as paid or not paid.',
      note: "Also requires the administrator's session or password.",
      credentials: ['session', 'password'],
      params: z.object({ id: z.string().meta({ description: "The transaction's id or hash." }) }),
      body: settleBody,
      responses: { 200: { description: 'The settled payment.', body: settled } },
      async handle({ params, caller, body }) {
        const { duplicate, ...payment } = await settlePayment(context, params.id!, caller, body).catch(
          throwDatabaseError,
        );
        const message = `Payment ${duplicate} has the same reference, so the invoice may be paid twice. Check it, and ask the recipient for a refund.`;
        const warnings =
          duplicate === undefined ? [] : [{ reason: 'duplicate_payment', message, transactionId: duplicate }];
        return { status: 200, body: { ...payment, warnings } };
      },
    }),
  ];
}
