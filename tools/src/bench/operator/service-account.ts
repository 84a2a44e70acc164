/**
 * Preloaded into the operator (`node --import`): a pod's ServiceAccount is a folder at a path that is fixed in every
 * container; here $BENCH_SERVICE_ACCOUNT stands in for it. So the operator reaches the API server as it does in a pod.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const FIXED = '/var/run/secrets/kubernetes.io/serviceaccount';
const folder = process.env.BENCH_SERVICE_ACCOUNT!;
const moved = (path: unknown) =>
  typeof path === 'string' && path.startsWith(FIXED) ? folder + path.slice(FIXED.length) : path;

const read = fs.readFileSync as (...args: unknown[]) => unknown;
Object.assign(fs, { readFileSync: (path: unknown, ...rest: unknown[]) => read(moved(path), ...rest) });
syncBuiltinESMExports();
