const REDACTED = '[redacted]';

/** Shorter values would match ordinary words and numbers. */
const MIN_LENGTH = 4;

/** Base64 with padding, or a long run of base64 or hex digits that is not a plain word. */
const ENCODED = /[A-Za-z0-9+/]{6,}={1,2}(?![\w"])|[A-Za-z0-9+/]{22,}={1,2}|(?=[A-Za-z+/]*\d)[A-Za-z0-9+/]{24,}/g;

/**
 * Redacts Secret values from an API server message, because validation and policy engines may quote the object. Patches
 * and deletions do not contain the stored values, so anything that looks encoded is redacted too.
 * @param sent the request body
 */
export function withoutSecretValues(message: string, sent: unknown): string {
  const { data, stringData } = (sent ?? {}) as Partial<Record<'data' | 'stringData', Record<string, unknown>>>;
  const strings = (map: object | undefined): string[] =>
    Object.values(map ?? {}).filter((value) => typeof value === 'string');
  const plain = [...strings(stringData), ...strings(data).map((value) => Buffer.from(value, 'base64').toString())];
  return plain
    .flatMap((value) => [
      Buffer.from(value).toString('base64'),
      JSON.stringify(value).slice(1, -1),
      ...value.split('\n'),
    ])
    .concat(strings(data))
    .filter((value) => value.trim().length >= MIN_LENGTH)
    .toSorted((a, b) => b.length - a.length)
    .reduce((text, value) => text.replaceAll(value, REDACTED), message)
    .replace(ENCODED, REDACTED);
}
