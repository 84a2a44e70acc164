/** Formats a time as RFC 3339 in whole seconds, as the API server does. */
export function timestamp(time: Date): string {
  return `${time.toISOString().slice(0, 19)}Z`;
}
