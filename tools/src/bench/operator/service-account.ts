/**
 * Preloaded into the operator (`node --import`). Redirects the fixed ServiceAccount path to $BENCH_SERVICE_ACCOUNT, so
 * that the operator connects to the API server as it does in a pod.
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
