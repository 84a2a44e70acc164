import { z } from 'zod';

export const MAX_REFERENCE_LENGTH = 140;

/** A payment's reference. Normalized, so that two copies of one invoice number are equal. */
export const reference = z
  .string()
  .trim()
  // Normalizing takes quadratic time in a run of combining marks.
  .refine((text) => text.length <= 10 * MAX_REFERENCE_LENGTH, {
    abort: true,
    message: `must have at most ${MAX_REFERENCE_LENGTH} characters`,
  })
  .normalize('NFC')
  .min(1)
  .max(MAX_REFERENCE_LENGTH)
  .refine((text) => !/[\p{C}\p{Zl}\p{Zp}]/u.test(text), 'must not contain control or invisible characters');

/** The error values of Excel and LibreOffice, in their languages. Most end in ! or ?, but "not available" does not. */
export const FORMULA_ERROR: RegExp =
  /^((Err(or|ore|eur|o)?|Fehler|Fout|Błąd|Chyba|Ошибка)\s?:\s?5\d\d|#([¡¿]?[\p{Lu}/0_. ]+[!?]|\p{Lu}\/\p{Lu}|NV|YOK|HIÁNYZIK|NEDOSTUPNÝ|NENÍ_K_DISPOZICI|GETTING_DATA|FMT|#+))$/u;
const BLANK = /^[\p{Default_Ignorable_Code_Point}\p{M}\s\u2800\ufffc\u{1d159}]+$/u;

/** The reference of a new payment. Searches and statements accept any `reference`, because earlier payments may have it. */
export const newReference = reference
  // References are compared in this form, in which a Korean syllable is three characters, and one ligature can be 18.
  .refine((text) => text.normalize('NFKD').length <= 3 * MAX_REFERENCE_LENGTH, 'has too many ligatures or accents')
  .refine((text) => !BLANK.test(text), 'must have a visible character')
  .refine((text) => !FORMULA_ERROR.test(text), "is the error value of a spreadsheet's formula");
