export type Comparison = '<=' | '>=' | '<' | '==';

export interface Goal {
  readonly comparison: Comparison;
  readonly value: number;
}

/** The name's suffix gives the unit: `_ratio`, `_s`, `_ms`, `_us`, `_mib` or `_per_s`. Others are counts. */
export interface Figure {
  /** e.g. `operator.idle_writes` */
  readonly name: string;
  readonly value: number;
  /** If absent, the figure is informational. */
  readonly goal?: Goal | undefined;
}

export function isMet({ value, goal }: Figure): boolean {
  if (goal === undefined) return true;
  switch (goal.comparison) {
    case '<=':
      return value <= goal.value;
    case '>=':
      return value >= goal.value;
    case '<':
      return value < goal.value;
    case '==':
      return value === goal.value;
  }
}

export function figureLine(figure: Figure): string {
  const { name, value, goal } = figure;
  const short = numberText(value);
  // Print the exact value if rounding would change whether the goal looks met.
  const exact = isMet({ ...figure, value: Number(short) }) === isMet(figure) ? short : String(value);
  const line = `figure ${name} ${exact}`;
  return goal === undefined ? line : `${line} goal ${goal.comparison} ${goalText(goal.value)}`;
}

export function summaryLines(figures: readonly Figure[], skipped: readonly { name: string; why: string }[]): string[] {
  const withGoal = figures.filter(({ goal }) => goal !== undefined);
  const missed = withGoal.filter((figure) => !isMet(figure));
  return [
    ...missed.map((figure) => `missed: ${figureLine(figure).slice('figure '.length)}`),
    ...skipped.map(({ name, why }) => `skipped: ${name}: ${why}`),
    `${withGoal.length - missed.length} of ${withGoal.length} goals met, ${missed.length} missed, ${skipped.length} skipped`,
  ];
}

function numberText(value: number): string {
  if (Number.isInteger(value) || Math.abs(value) >= 100) return String(Math.round(value));
  return value.toPrecision(3);
}

/** Goals are ratios such as 1.0 and 0.50, or whole numbers. */
function goalText(value: number): string {
  return Number.isInteger(value) && value !== 1 ? String(value) : value.toFixed(value === 1 ? 1 : 2);
}
