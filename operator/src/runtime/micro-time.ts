/** Formats a metav1.MicroTime: RFC 3339 with six fractional digits. Leases and Events reject other precisions. */
export function microTime(time: Date): string {
  return time.toISOString().replace('Z', '000Z');
}
