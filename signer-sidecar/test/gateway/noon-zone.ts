/** Read once, because a policy that is declared again with another time zone stores its daily totals in new rows. */
const offset = new Date().getUTCHours() - 12;

/** A zone in which it is about noon, so that no test crosses midnight. */
export function noonZone(): string {
  return `Etc/GMT${offset < 0 ? '' : '+'}${offset}`;
}
