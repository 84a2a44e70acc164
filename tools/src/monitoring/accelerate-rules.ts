const MILLISECONDS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };

/**
 * Divides the durations in alert rules by `factor`, for a network that runs that much faster: ranges, `for`, and the
 * block age that counts as a halt. Rate thresholds are unchanged, since they are only reached sooner.
 * @param rules text of a rule file
 */
export function accelerateRules(rules: string, factor: number): string {
  if (factor === 1) return rules;
  const shorter = (_: string, before: string, amount: string, unit: string, after: string) =>
    `${before}${Math.round((Number(amount) * MILLISECONDS[unit]!) / factor)}ms${after}`;
  return rules
    .replaceAll(/(\[)(\d+)([smh])(\])/g, shorter)
    .replaceAll(/^(\s+for: )(\d+)([smh])()$/gm, shorter)
    .replaceAll(
      /(timestamp_seconds\) > )(\d+)/g,
      (_, before: string, age: string) => `${before}${Number(age) / factor}`,
    );
}
