// Apart from the schemas, so that the page does not load zod.

/** In base64, a file of this size fits the gateway's default limit for a request. */
export const MAX_FILE_BYTES: number = 3.5 * 2 ** 20;
