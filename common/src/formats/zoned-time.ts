/** Converts between instants and the clock of a time zone. An unknown zone throws RangeError. */

const DAY_MS = 86_400_000;

/** Returns a function from epoch milliseconds to the zone's offset, such as +01:00 or Z. */
function offsetsOf(timeZone: string): (time: number) => string {
  const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  return (time) => (timeZone === 'UTC' ? undefined : /[+-]\d\d:\d\d/.exec(format.format(time))?.[0]) ?? 'Z';
}

const millisecondsOf = (offset: string): number => -Date.parse(`1970-01-01T00:00${offset}`);

export function isTimeZone(timeZone: string): boolean {
  try {
    return Boolean(offsetsOf(timeZone));
  } catch {
    return false;
  }
}

/** Returns a function that writes a time in RFC 3339, with the offset that the zone has at that time. */
export function zonedTimes(timeZone: string): (time: string) => string {
  const offsetAt = offsetsOf(timeZone);
  return (time) => {
    const instant = Date.parse(time);
    const offset = offsetAt(instant);
    return new Date(instant + millisecondsOf(offset)).toISOString().replace(/(\.000)?Z/, offset);
  };
}

/**
 * Returns when the zone's clock first shows a time. A time that daylight saving skips moves forward with the clock.
 * @param clock a date, or a date and time without an offset
 */
export function instantOf(clock: string, timeZone: string): Date {
  const shown = Date.parse(clock.includes('T') ? `${clock}Z` : clock);
  if (Number.isNaN(shown)) return new Date(shown);
  const offsetAt = offsetsOf(timeZone);
  const instants = [shown - DAY_MS, shown + DAY_MS].map((near) => shown - millisecondsOf(offsetAt(near)));
  return new Date(instants.find((time) => time + millisecondsOf(offsetAt(time)) === shown) ?? instants[0]!);
}

const UTC_TIME = /\b(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d:\d\d(?:\.\d+)?)Z| at (\d\d:\d\d) UTC)/g;

/** Rewrites the times in a message of the gateway, which writes them in UTC. */
export function withTimes(message: string, timeText: (time: string) => string): string {
  return message.replace(UTC_TIME, (text, day: string, exact?: string, minute?: string) => {
    const time = `${day}T${exact ?? minute}Z`;
    return Number.isNaN(Date.parse(time)) ? text : timeText(time);
  });
}
