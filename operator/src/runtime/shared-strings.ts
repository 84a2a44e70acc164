/** `JSON.parse` shares shorter strings itself. */
const MIN_SHARED_LENGTH = 11;

/**
 * Replaces each string in a parsed JSON value, in place, with an equal string that all values share. Cached objects
 * repeat label values, images, arguments, CA bundles and peer lists, and each API response has its own copies.
 */
export function shareStrings<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  for (const key in value) {
    const member = value[key];
    if (typeof member !== 'string') shareStrings(member);
    else if (member.length >= MIN_SHARED_LENGTH) Reflect.set(value, key, intern(member));
  }
  return value;
}

/** V8 stores each property name once, and frees it when it is no longer used. */
function intern(text: string): string {
  const holder: Record<string, true> = Object.create(null);
  holder[text] = true;
  return Object.keys(holder)[0]!;
}
