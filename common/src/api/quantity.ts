import { z } from 'zod';

const FORM = /^[0-9]+(\.[0-9]+)?(m|k|M|G|T|Ki|Mi|Gi|Ti)?$/;
const MAX_LENGTH = 24;

export const FRACTION_HINT = 'a fraction must be quoted or have a unit: write "0.5" or 500m';

/**
 * A Kubernetes quantity: a string such as `500m`, or an integer.
 *
 * A structural schema has no type for "number or string" that CEL rules can read, so `0.5` is refused. The API server skips CEL
 * rules after a type error. The `anyOf` accepts every string and integer, and exists only to put FRACTION_HINT into that error.
 */
export const quantity = z
  .union([z.int().min(0), z.string().min(1).max(MAX_LENGTH).regex(FORM)], {
    error: `must be a quantity such as 2, 500m or 2Gi; ${FRACTION_HINT}`,
  })
  .meta({
    'x-kubernetes-int-or-string': true,
    minimum: 0,
    maximum: Number.MAX_SAFE_INTEGER,
    minLength: 1,
    maxLength: MAX_LENGTH,
    pattern: FORM.source,
    allOf: [{ anyOf: [{ enum: [FRACTION_HINT] }, { multipleOf: 1 }] }],
  });

/** CEL expression for a quantity field's value. Avoids `string()`, which is unbounded in the cost estimate. */
export function celQuantity(field: string): string {
  return `(type(${field}) == string ? quantity(${field}) : quantity('0').add(int(${field})))`;
}
