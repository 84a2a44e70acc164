/**
 * Returns extra Node.js flags for the operator or gateway under test, such as `BENCH_NODE_FLAGS="--cpu-prof
 * --cpu-prof-dir=profiles"`.
 */
export function profilingFlags(): string[] {
  return (process.env.BENCH_NODE_FLAGS ?? '').split(' ').filter((flag) => flag !== '');
}
