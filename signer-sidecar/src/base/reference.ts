import { z } from 'zod';

export const MAX_REFERENCE_LENGTH = 140;

/** A payment's reference. Normalized, so that two copies of one invoice number are equal. */
export const reference = z
  .string()
  .trim()
  .normalize('NFC')
  .min(1)
  .max(MAX_REFERENCE_LENGTH)
  .refine((text) => !/[\p{C}\p{Zl}\p{Zp}]/u.test(text), 'must not contain control or invisible characters');
