/** Extra Node.js flags for the program under test, such as `BENCH_NODE_FLAGS="--cpu-prof"`. */
export function profilingFlags(): string[] {
  return (process.env.BENCH_NODE_FLAGS ?? '').split(' ').filter((flag) => flag !== '');
}
