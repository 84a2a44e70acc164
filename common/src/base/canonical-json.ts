/** Printable ASCII without the characters that JSON escapes. */
const PLAIN = /^[ !#-[\]-~]*$/;

/**
 * Serializes a value canonically, as in RFC 8785: keys sorted by UTF-16 code units, no whitespace, undefined members
 * omitted. Stored hashes and signatures cover this text, so it must never change.
 * @throws Error for a number that is not a safe integer, which has more than one representation
 */
export function canonicalJson(value: unknown): string {
  return write(value, true);
}

/** Like `canonicalJson`, but accepts any JSON: Kubernetes objects and genesis files may contain fractions. */
export function sortedJson(value: unknown): string {
  return write(value, false);
}

/** Hand-written: a replacer makes JSON.stringify ten times slower, and this runs per audit entry and reconcile. */
function write(value: unknown, exact: boolean): string {
  if (typeof value === 'string') return quoted(value);
  if (typeof value !== 'object' || value === null) {
    if (exact && !isExact(value)) throw new Error(`no canonical form for ${String(value)}`);
    return JSON.stringify(value) ?? 'null';
  }
  let text = '';
  if (Array.isArray(value)) {
    for (const item of value) text += `${text === '' ? '' : ','}${write(item, exact)}`;
    return `[${text}]`;
  }
  const members = value as Record<string, unknown>;
  if (typeof members.toJSON === 'function') return write(members.toJSON(), exact);
  for (const key of Object.keys(members).sort()) {
    const member = members[key];
    if (member !== undefined) text += `${text === '' ? '' : ','}${quoted(key)}:${write(member, exact)}`;
  }
  return `{${text}}`;
}

function isExact(value: unknown): boolean {
  return value === null || typeof value === 'boolean' || (Number.isSafeInteger(value) && !Object.is(value, -0));
}

function quoted(text: string): string {
  // JSON.stringify is faster only for long strings.
  return text.length < 64 && PLAIN.test(text) ? `"${text}"` : JSON.stringify(text);
}
