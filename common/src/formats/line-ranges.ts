/** Writes ascending line numbers as in "line 3" or "lines 2-5, 9". */
export function linesText(lines: readonly number[]): string {
  const runs = [...Map.groupBy(lines, (line, at) => line - at).values()];
  const ranges = runs.map((run) => (run.length > 2 ? `${run[0]}-${run.at(-1)}` : run.join(', '))).join(', ');
  return `${lines.length === 1 ? 'line' : 'lines'} ${ranges}`;
}
