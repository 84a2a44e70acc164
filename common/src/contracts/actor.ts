import { z } from 'zod';

export const actor = z
  .strictObject({
    issuer: z.string(),
    subject: z.string(),
    name: z
      .string()
      .optional()
      .meta({ description: 'The name that an administrator gave the user. The identity is `issuer` and `subject`.' }),
  })
  .meta({ id: 'Actor' });
