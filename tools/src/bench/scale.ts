/** Fraction of the full benchmark size, from BENCH_SCALE (for example 0.1 during development). The goals apply at 1. */
export const scale: number = Math.min(1, Math.max(0.01, Number(process.env.BENCH_SCALE) || 1));

export const scaled = (count: number): number => Math.max(10, Math.round(count * scale));
