/** The node's request is built from known options and never copied from the client's. */
import { invalidParams } from '../../../base/errors.ts';
import { knownFields } from '../known-fields.ts';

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
  output: { tracer: string; onlyTopCall: boolean } | { disableStack: boolean; disableStorage: boolean; limit: number };
}

const OPTIONS = [
  ...['tracer', 'tracerConfig', 'timeout', 'reexec', 'limit', 'disableStack', 'disableStorage'],
  ...['disableMemory', 'enableMemory', 'disableReturnData', 'enableReturnData'],
] as const;
type Options = Partial<Record<(typeof OPTIONS)[number], unknown>>;

const invalid = (why: string, action: string) => invalidParams(`invalid argument 1: ${why}`, { action });

/** Longer timeouts and deeper reexecs are lowered to the limit. */
export function parseTrace(params: unknown, maxTimeoutMs: number): TraceRequest {
  const [hash, options, ...further] = Array.isArray(params) ? params : [];
  if (typeof hash !== 'string' || !/^0x[0-9a-f]{64}$/i.test(hash)) {
    throw invalidParams('invalid argument 0: expected a transaction hash', { action: 'Send 0x and 64 hex digits.' });
  }
  if (typeof (options ?? {}) !== 'object' || Array.isArray(options)) {
    throw invalid('the options must be an object', 'Send, for example, {"tracer": "callTracer"}.');
  }
  if (further.length > 0) throw invalidParams('too many arguments, want at most 2', { action: 'Remove the others.' });
  const fields = knownFields(options ?? {}, OPTIONS, 'trace');
  return {
    hash,
    timeoutMs: Math.min(fields.timeout === undefined ? maxTimeoutMs : milliseconds(fields.timeout), maxTimeoutMs),
    reexec: Math.min(count(fields, 'reexec') ?? MAX_REEXEC, MAX_REEXEC),
    output: outputOf(fields),
  };
}

function outputOf(fields: Options): TraceRequest['output'] {
  const { tracer } = fields;
  if (tracer !== undefined && (typeof tracer !== 'string' || !BUILT_IN_TRACERS.includes(tracer))) {
    throw invalid(
      'only built-in tracers are supported',
      `Set tracer to one of ${BUILT_IN_TRACERS.join(', ')}, or omit it.`,
    );
  }
  const onlyTopCall = wantsOnlyTopCall(fields);
  if (tracer !== undefined) return { tracer, onlyTopCall };
  if (flag(fields, 'enableMemory') === true || flag(fields, 'disableMemory') === false) {
    throw invalid(
      'memory tracing is not supported, because its size cannot be limited',
      'Set disableMemory: true, or use callTracer.',
    );
  }
  if (flag(fields, 'enableReturnData') === true || flag(fields, 'disableReturnData') === false)
    throw invalid("GoQuorum's steps have no return data", 'Omit that option, or use callTracer.');
  return {
    disableStack: flag(fields, 'disableStack') === true,
    disableStorage: flag(fields, 'disableStorage') === true,
    limit: count(fields, 'limit') ?? 0,
  };
}

/** GoQuorum ignores `tracerConfig`. The gateway applies callTracer's `onlyTopCall`, and refuses any other setting. */
function wantsOnlyTopCall({ tracer, tracerConfig = {} }: Options): boolean {
  const settings = typeof tracerConfig === 'object' ? Object.entries(tracerConfig!) : [['', true]];
  const enabled = settings.filter(([, value]) => value !== false && value !== null);
  if (enabled.every(([name, value]) => tracer === 'callTracer' && name === 'onlyTopCall' && value === true))
    return enabled.length > 0;
  throw invalid(
    "GoQuorum's tracers have no tracerConfig",
    "Remove it, except for callTracer's onlyTopCall. Read logs with eth_getTransactionReceipt.",
  );
}

function flag(fields: Options, name: keyof Options): boolean | undefined {
  const value = fields[name];
  if (value === undefined || typeof value === 'boolean') return value;
  throw invalid(`${name} must be true or false`, `Correct ${name}, or omit it.`);
}

function count(fields: Options, name: keyof Options): number | undefined {
  const value = fields[name];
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
