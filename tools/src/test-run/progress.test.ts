import { expect, onTestFinished, test, vi } from 'vitest';
import type { TestCase, TestModule } from 'vitest/node';
import ProgressReporter from './progress.ts';

test('counts finished files, and names the test of a file that has run for a whole interval', () => {
  vi.useFakeTimers();
  const log = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  const file = (relativeModuleId: string) => ({ relativeModuleId }) as TestModule;
  const reporter = new ProgressReporter();
  reporter.onTestRunStart([1, 2, 3]);
  for (const name of ['done.ts', 'hung.ts']) reporter.onTestModuleQueued(file(name));
  reporter.onTestCaseReady({ module: file('hung.ts'), name: 'waits' } as TestCase);
  vi.advanceTimersByTime(20_000);
  reporter.onTestModuleEnd(file('done.ts'));
  reporter.onTestModuleQueued(file('new.ts'));
  vi.advanceTimersByTime(10_000);
  reporter.onTestRunEnd();
  vi.advanceTimersByTime(60_000);
  expect(log.mock.calls).toEqual([[' 1 of 3 files finished\n   hung.ts has run for 30 s, last started: waits']]);
});

test('prints a failed test before its file ends', () => {
  const log = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(() => log.mockRestore());
  for (const result of [{ state: 'passed' }, { state: 'failed', errors: [{ message: 'not Ready' }] }])
    new ProgressReporter().onTestCaseResult({ name: 'starts', result: () => result } as unknown as TestCase);
  expect(log.mock.calls).toEqual([['   failed: starts: not Ready']]);
});
