import { invalidParams } from '../../base/errors.ts';
import { shortened } from '../../base/schema-issues.ts';

/**
 * Returns an object's fields under their proper names. As in geth, a name matches in any letter case, and null counts
 * as absent. Unlike geth, it ignores no field.
 * @param subject names the object in errors
 * @throws RpcError -32602 for an unknown field, and for two spellings of one field with different values
 */
export function knownFields<Name extends string>(
  object: object,
  names: readonly Name[],
  subject: string,
): Partial<Record<Name, unknown>> {
  const fields: Partial<Record<Name, unknown>> = {};
  for (const [key, value] of Object.entries(object)) {
    if (value === null || value === undefined) continue;
    const name = names.find((one) => one === key) ?? names.find((one) => one.toLowerCase() === key.toLowerCase());
    if (name === undefined) {
      const field = shortened(key, 40);
      throw invalidParams(`unknown ${subject} field: ${field}`, {
        field,
        action: 'Correct its spelling, or remove it. GoQuorum would ignore it.',
      });
    }
    if (name in fields && fields[name] !== value)
      throw invalidParams(`${name}: is given twice`, { field: name, action: 'Send it once.' });
    fields[name] = value;
  }
  return fields;
}
