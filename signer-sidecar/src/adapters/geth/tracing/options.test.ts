import { expect, test } from 'vitest';
import { parseTrace } from './options.ts';
import { traceSize } from './step-size.ts';

const hash = `0x${'ab'.repeat(32)}`;
const steps = { disableStack: false, disableStorage: false, limit: 0 };
const script = '{step: function() {}, fault: function() {}, result: function() { return 1 }}';

test.each([
  [undefined, { timeoutMs: 10_000, reexec: 128, output: steps }],
  [null, { output: steps }],
  [
    { tracer: 'callTracer', timeout: '5s' },
    { timeoutMs: 5_000, output: { tracer: 'callTracer' } },
  ],
  [
    { timeout: '1m30s', reexec: 1e9 },
    { timeoutMs: 10_000, reexec: 128 },
  ],
  [
    { timeout: '1.5s250ms', reexec: 0 },
    { timeoutMs: 1_750, reexec: 0 },
  ],
  [
    { DisableStack: true, disableMemory: true, limit: 7, tracer: null },
    { output: { ...steps, disableStack: true, limit: 7 } },
  ],
  [{ tracer: 'callTracer', tracerConfig: { onlyTopCall: true, withLog: false } }, { output: { onlyTopCall: true } }],
  [{ tracer: 'prestateTracer', tracerConfig: { diffMode: false } }, { output: { onlyTopCall: false } }],
  [{ enableMemory: false, enableReturnData: false, tracerConfig: {} }, { output: steps }],
])('parses the options %j', (options, expected) => {
  expect(parseTrace([hash, options], 10_000)).toMatchObject({ hash, ...expected });
});

test.each([
  [[hash, { tracer: script }], 'only built-in'],
  [[hash, { tracer: 'callTracer', TRACER: script }], 'twice'],
  [[hash, { tracer: ['callTracer'] }], 'only built-in'],
  [[hash, { tracer: 'callTracer ' }], 'only built-in'],
  [[hash, { tracer: '' }], 'only built-in'],
  [[hash, { disableMemory: false }], 'memory'],
  [[hash, { enableMemory: true }], 'memory'],
  [[hash, { enableReturnData: true }], 'return data'],
  [[hash, { disableStack: 'true' }], 'true or false'],
  [[hash, { tracer: 'callTracer', tracerConfig: { withLog: true } }], 'tracerConfig'],
  [[hash, { tracer: 'prestateTracer', tracerConfig: { diffMode: true } }], 'tracerConfig'],
  [[hash, { tracerConfig: { onlyTopCall: true } }], 'tracerConfig'],
  [[hash, { stateOverrides: {} }], 'unknown trace field: stateOverrides'],
  [[hash, {}, {}], 'too many'],
  [[hash, { timeout: '-1s' }], 'timeout'],
  [[hash, { timeout: 5 }], 'timeout'],
  [[hash, { limit: -1 }], 'limit'],
  [[hash, { reexec: '0x1' }], 'reexec'],
  [[hash, 'callTracer'], 'object'],
  [['0x12'], 'hash'],
  [{ hash }, 'hash'],
])('%j is refused', (params, message) => {
  expect(() => parseTrace(params, 10_000)).toThrow(message);
});

test("estimates an opcode trace's size from each call's stack and the storage", () => {
  const of = (ops: string, depth = 1) => ops.split(' ').map((op) => ({ op, depth }));
  expect(traceSize(of('PUSH1 PUSH1 ADD POP STOP'), steps)).toBe(5 * 100 + (1 + 2 + 1) * 67);
  expect(traceSize([...of('PUSH1 PUSH1'), ...of('STOP', 2), ...of('STOP')], steps)).toBe(4 * 100 + (1 + 0 + 2) * 67);
  expect(traceSize(of('SLOAD SLOAD STOP'), { ...steps, disableStack: true })).toBe(3 * 100 + (1 + 2 + 2) * 134);
});
