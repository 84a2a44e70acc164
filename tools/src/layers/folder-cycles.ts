/** An import between two files, as paths from the repository root. */
export type Import = readonly [from: string, to: string];

/**
 * Finds import cycles among the entries of any folder, treating each subfolder as one node. dependency-cruiser's own
 * folder rule misses a cycle that enters a folder through one subfolder and leaves through another.
 * @returns for each cycle, one import per step
 */
export function folderCycles(imports: readonly Import[]): Import[][] {
  const steps = new Map<string, Map<string, Import>>();
  for (const step of imports) {
    const [from, to] = [step[0].split('/'), step[1].split('/')];
    const depth = from.findIndex((name, index) => name !== to[index]) + 1;
    const entry = from.slice(0, depth).join('/');
    steps.set(entry, (steps.get(entry) ?? new Map()).set(to.slice(0, depth).join('/'), step));
  }
  const cycles: Import[][] = [];
  const visited = new Set<string>();
  const visit = (entry: string, path: readonly string[], taken: readonly Import[]): void => {
    if (path.includes(entry)) cycles.push(taken.slice(path.indexOf(entry)));
    if (visited.has(entry)) return;
    visited.add(entry);
    for (const [next, step] of steps.get(entry) ?? []) visit(next, [...path, entry], [...taken, step]);
  };
  for (const entry of steps.keys()) visit(entry, [], []);
  return cycles;
}
