import { defineConfig } from 'vitest/config';
import { PROJECTS } from './e2e/src/test-run/projects.ts';
import LongestFirstSequencer from './e2e/src/test-run/sequencer.ts';

/** vitest polls for one second by default, which is too short on a busy machine. */
const expect = { poll: { timeout: 20_000 } };

/** Node.js processes that tests start reuse type-stripped and compiled modules. Node.js keys the cache by content. */
const env = { NODE_COMPILE_CACHE: `${import.meta.dirname}/node_modules/.cache/compile` };
const setupFiles = ['signer-sidecar/src/store/memory-template-fixture.ts'];

/** Files in one worker share their imports, which is most of a small file's time. The timeouts allow for a busy machine. */
const shared = { isolate: false, testTimeout: 180_000, hookTimeout: 180_000, expect, env, setupFiles };

/** Projects by what a test needs; see docs/testing.md. */
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirstSequencer },
    projects: [
      { test: { name: 'unit', ...PROJECTS.unit, ...shared } },
      { test: { name: 'integration', ...PROJECTS.integration, ...shared } },
      {
        test: {
          name: 'api',
          ...PROJECTS.api,
          globalSetup: ['e2e/src/cluster/vitest-api-server.ts'],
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
          globalSetup: ['e2e/src/scenario/setup.ts'],
          testTimeout: 300_000,
          hookTimeout: 900_000,
          expect,
          fileParallelism: false,
          sequence: { concurrent: false },
        },
      },
      { test: { name: 'production', ...PROJECTS.production, hookTimeout: 120_000, expect } },
    ],
  },
});
