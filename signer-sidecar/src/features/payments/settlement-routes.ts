import { z } from 'zod';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { reasonBody, withDatabaseErrors } from '../../base/rest-shared.ts';
import { userSchema } from '../approvals/views.ts';
import type { SignerContext } from '../sending/context.ts';
import { ADMIN_SCOPE } from '../users/route-shared.ts';
import { settlePayment } from './settle.ts';

export const settlementSchema = z
  .strictObject({ by: userSchema, at: z.iso.datetime(), reason: z.string() })
  .meta({ description: 'Set if an administrator decided the outcome, because the chain does not show it.' });

const settleBody = z.strictObject({
  paid: z.boolean().meta({ description: 'Whether the recipient was paid. False frees the reference.' }),
  reason: reasonBody
    .unwrap()
    .shape.reason.unwrap()
    .meta({ description: 'The evidence, for the record and the audit log.' }),
});

const settled = z.strictObject({
  id: z.uuid(),
  outcome: z.enum(['moved', 'not_moved']),
  settlement: settlementSchema,
  warnings: z.array(
    z.strictObject({ reason: z.literal('duplicate_payment'), message: z.string(), transactionId: z.uuid() }),
  ),
});

export function settlementRoutes(context: SignerContext): RestRoute[] {
  return [
    route<z.output<typeof settleBody>>({
      method: 'POST',
      path: '/v1/transactions/{id}/settle',
      scope: ADMIN_SCOPE,
      summary: 'Records an unconfirmed payment as paid or not paid.',
      note: "Also requires the administrator's session or password.",
      credentials: ['session', 'password'],
      params: z.object({ id: z.string().meta({ description: "The transaction's id or hash." }) }),
      body: settleBody,
      responses: { 200: { description: 'The settled payment.', body: settled } },
      async handle({ params, caller, body }) {
        const { duplicate, ...payment } = await withDatabaseErrors(() =>
          settlePayment(context, params.id!, caller, body),
        );
        const message = `Payment ${duplicate} has the same reference, so the invoice may be paid twice. Check it, and ask the recipient for a refund.`;
        const warnings =
          duplicate === undefined ? [] : [{ reason: 'duplicate_payment', message, transactionId: duplicate }];
        return { status: 200, body: { ...payment, warnings } };
      },
    }),
  ];
}
