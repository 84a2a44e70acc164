import { z } from 'zod';

export const payeeNameField = z
  .string()
  .optional()
  .meta({ description: 'The name that spec.payees now gives the address. Show the address too.' });

export const payeeList = z
  .strictObject({ payees: z.array(z.strictObject({ name: z.string(), address: z.string() })) })
  .meta({ id: 'Payees' });
export type PayeeList = z.output<typeof payeeList>;
