import { defineConfig } from 'vitest/config';
import { PROJECTS } from './tools/src/test-run/projects.ts';
import LongestFirstSequencer from './tools/src/test-run/sequencer.ts';

/** vitest polls for one second by default, which is too short on a busy host. */
const expect = { poll: { timeout: 20_000 } };

/** Node.js processes that tests start reuse type-stripped and compiled modules. Node.js keys the cache by content. */
const env = { NODE_COMPILE_CACHE: `${import.meta.dirname}/node_modules/.cache/compile` };

const REGEXP_GUARD = 'tools/src/test-run/regexp-guard.ts';
const CAPTURE_STDOUT = 'tools/src/test-run/capture-stdout.ts';
const PROPERTY_SEED = 'tools/src/test-run/property-seed.ts';

/** Files in one worker share imports, which take most of a small file's time. Timeouts allow for a busy host. */
const shared = { isolate: false, testTimeout: 180_000, hookTimeout: 180_000, expect, env };

/** ethers does not catch the error of a receipt poll that is under way when a test destroys its provider. */
const isCancelledPoll = ({ message }: { message: string }): boolean => /^provider destroyed/.test(message);

/** One project per kind of test environment; see docs/testing.md. */
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirstSequencer },
    onUnhandledError: (error) => !isCancelledPoll(error),
    coverage: {
      include: ['{common,operator,signer-sidecar,cli}/src/**/*.ts'],
      reporter: ['text-summary', 'html', 'lcovonly'],
      reportOnFailure: true,
    },
    projects: [
      {
        test: {
          name: 'unit',
          ...PROJECTS.unit,
          ...shared,
          setupFiles: [REGEXP_GUARD, CAPTURE_STDOUT, PROPERTY_SEED, 'tools/src/test-run/unit-guard.ts'],
        },
      },
      {
        test: {
          name: 'integration',
          ...PROJECTS.integration,
          ...shared,
          setupFiles: [
            REGEXP_GUARD,
            CAPTURE_STDOUT,
            PROPERTY_SEED,
            'signer-sidecar/test/store/memory-template-fixture.ts',
          ],
        },
      },
      {
        test: {
          name: 'api',
          ...PROJECTS.api,
          setupFiles: [REGEXP_GUARD],
          globalSetup: ['common/test/api-server/vitest-api-server.ts'],
          testTimeout: 60_000,
          hookTimeout: 120_000,
          expect,
          env,
        },
      },
      {
        test: {
          name: 'e2e',
          ...PROJECTS.e2e,
          setupFiles: [REGEXP_GUARD],
          globalSetup: ['e2e/src/scenario/setup.ts'],
          testTimeout: 300_000,
          hookTimeout: 900_000,
          expect,
          fileParallelism: false,
          sequence: { concurrent: false },
        },
      },
      {
        test: { name: 'production', ...PROJECTS.production, setupFiles: [REGEXP_GUARD], hookTimeout: 120_000, expect },
      },
    ],
  },
});
