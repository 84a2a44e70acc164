/** The node's request is built from known options and never copied from the client's. */
import { invalidParams } from '../../../base/errors.ts';

/** GoQuorum runs every other value of `tracer` as JavaScript (eth/tracers/tracer.go). */
export const BUILT_IN_TRACERS: readonly string[] = [
  '4byteTracer',
  'bigramTracer',
  'callTracer',
  'evmdisTracer',
  'noopTracer',
  'opcountTracer',
  'prestateTracer',
  'trigramTracer',
  'unigramTracer',
];

/** Limit of blocks that the node may re-execute to rebuild a missing state. This is geth's default. */
export const MAX_REEXEC = 128;

export interface TraceRequest {
  hash: string;
  timeoutMs: number;
  reexec: number;
  /** A `limit` of 0 means all steps. */
  output: { tracer: string } | { disableStack: boolean; disableStorage: boolean; limit: number };
}

const invalid = (why: string, action: string) => invalidParams(`invalid argument 1: ${why}`, { action });

/** Longer timeouts and deeper reexecs are lowered to the limit. */
export function parseTrace(params: unknown, maxTimeoutMs: number): TraceRequest {
  const [hash, options] = Array.isArray(params) ? params : [];
  if (typeof hash !== 'string' || !/^0x[0-9a-f]{64}$/i.test(hash)) {
    throw invalidParams('invalid argument 0: expected a transaction hash', { action: 'Send 0x and 64 hex digits.' });
  }
  if (typeof (options ?? {}) !== 'object' || Array.isArray(options)) {
    throw invalid('the options must be an object', 'Send, for example, {"tracer": "callTracer"}.');
  }
  // geth matches field names without regard to case, and ignores unknown fields.
  const fields = new Map<string, unknown>(
    Object.entries(options ?? {}).map(([name, value]) => [name.toLowerCase(), value ?? undefined]),
  );
  const timeout = fields.get('timeout');
  return {
    hash,
    timeoutMs: Math.min(timeout === undefined ? maxTimeoutMs : milliseconds(timeout), maxTimeoutMs),
    reexec: Math.min(count(fields, 'reexec') ?? MAX_REEXEC, MAX_REEXEC),
    output: outputOf(fields),
  };
}

function outputOf(fields: Map<string, unknown>): TraceRequest['output'] {
  const tracer = fields.get('tracer');
  if (typeof tracer === 'string' && BUILT_IN_TRACERS.includes(tracer)) return { tracer };
  if (tracer !== undefined) {
    throw invalid(
      'only built-in tracers are supported',
      `Set tracer to one of ${BUILT_IN_TRACERS.join(', ')}, or omit it.`,
    );
  }
  if (fields.get('enablememory') === true || fields.get('disablememory') === false) {
    throw invalid(
      'memory tracing is not supported, because its size cannot be limited',
      'Set disableMemory: true, or use callTracer.',
    );
  }
  return {
    disableStack: fields.get('disablestack') === true,
    disableStorage: fields.get('disablestorage') === true,
    limit: count(fields, 'limit') ?? 0,
  };
}

function count(fields: Map<string, unknown>, name: string): number | undefined {
  const value = fields.get(name);
  if (value === undefined || (Number.isInteger(value) && (value as number) >= 0)) return value as number | undefined;
  throw invalid(`${name} must be a whole number, 0 or more`, `Correct ${name}, or omit it.`);
}

const UNITS: Record<string, number> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 36e5 };
const TERM = /(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m|h)/g;

/** Parses a Go duration such as "1m30s". */
function milliseconds(duration: unknown): number {
  if (typeof duration !== 'string' || duration === '' || duration.length > 64 || duration.replace(TERM, '') !== '') {
    throw invalid('timeout must be a duration', 'Send, for example, "5s".');
  }
  return Math.ceil(
    [...duration.matchAll(TERM)].reduce((sum, [, value, unit]) => sum + Number(value) * UNITS[unit!]!, 0),
  );
}
