/** Checks types, bounds, and required and unknown fields with the JSON Schema of a kind. */
import { Ajv, type DefinedError } from 'ajv';
import { z } from 'zod';
import { type FieldPath, isMapping } from '../problem.ts';
import type { Refusal } from './rules.ts';

const ajv = new Ajv({
  allErrors: true,
  useDefaults: true,
  verbose: true,
  allowUnionTypes: true,
  formats: { 'date-time': (text: string) => z.iso.datetime({ offset: true }).safeParse(text).success },
  // Each of these options shortens the compilation, which takes longer than the checks.
  meta: false,
  validateSchema: false,
  code: { optimize: false },
});

/** The API server's reasons. It evaluates no CEL rule after one of these, because rules rely on types and bounds. */
const BLOCKING_REASONS: Readonly<Record<string, string>> = {
  type: 'FieldValueTypeInvalid',
  format: 'FieldValueTypeInvalid',
  required: 'FieldValueRequired',
  enum: 'FieldValueNotSupported',
  maxLength: 'FieldValueTooLong',
  maxItems: 'FieldValueTooMany',
  maxProperties: 'FieldValueTooMany',
};

export function blocksRules({ reason }: Refusal): boolean {
  return Object.values(BLOCKING_REASONS).includes(reason);
}

/** Adds the schema's defaults to `object`. No message quotes a value, which may be a password in the wrong place. */
export function structureRefusals(schema: object, object: unknown): Refusal[] {
  const validate = ajv.compile(schema);
  validate(object);
  // An error of `propertyNames` follows the error that says what is wrong with the name.
  const errors = ((validate.errors ?? []) as DefinedError[]).filter(({ keyword }) => keyword !== 'propertyNames');
  const mistyped = new Set(errors.flatMap(({ keyword, instancePath }) => (keyword === 'type' ? instancePath : [])));
  return errors.filter(({ keyword, instancePath }) => keyword === 'type' || !mistyped.has(instancePath)).map(describe);
}

function describe(error: DefinedError): Refusal {
  const field = pathOf(error.instancePath);
  const reason = BLOCKING_REASONS[error.keyword] ?? 'FieldValueInvalid';
  switch (error.keyword) {
    case 'required':
      return { field: [...field, error.params.missingProperty], reason, message: 'The field is required.' };
    case 'additionalProperties': {
      const known = Object.keys(error.parentSchema?.properties ?? {});
      return {
        field: [...field, error.params.additionalProperty],
        reason: 'UnknownField',
        message: 'The field does not exist.',
        remedy: `Remove it, or correct its name or indentation. Fields at this level: ${known.join(', ') || 'none'}.`,
      };
    }
    case 'pattern': {
      if (error.propertyName !== undefined) break;
      const message = `The value must match ${error.params.pattern}. ${error.parentSchema?.description ?? ''}`;
      return { field, reason, message: message.trim() };
    }
    case 'enum':
      return { field, reason, message: `The value must be one of ${error.params.allowedValues.join(', ')}.` };
    case 'type': {
      const types = [error.params.type].flat();
      const message = `The value must be of type ${types.join(' or ')}, but is read as ${typeOf(error.data)}.`;
      const needsQuotes = types.includes('string') && typeof error.data !== 'object';
      return { field, reason, message, ...(needsQuotes && { remedy: 'Put the value in quotes.' }) };
    }
  }
  const [subject, path] = error.propertyName === undefined ? ['value', field] : ['key', [...field, error.propertyName]];
  return { field: path, reason, message: `The ${subject} ${error.message?.replace('NOT', 'not')}.` };
}

function typeOf(value: unknown): string {
  return isMapping(value) || typeof value !== 'object' ? typeof value : value === null ? 'null' : 'array';
}

/** Parses a JSON Pointer. */
function pathOf(pointer: string): FieldPath {
  const steps = pointer.split('/').slice(1);
  return steps.map((step) =>
    /^\d{1,9}$/.test(step) ? Number(step) : step.replaceAll('~1', '/').replaceAll('~0', '~'),
  );
}
