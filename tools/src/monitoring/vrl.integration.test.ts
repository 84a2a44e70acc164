/**
 * Tests the chart's Vector program with Vector's own compiler, the `vrl` crate (Vector itself is not a crate). The
 * build takes minutes, so only the nightly run builds it. Other runs use it if it is cached.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { builtPath, ensureBuilt } from '@quorum-operator/common/test/programs/build.ts';
import { findProgram, run, searchPath } from '@quorum-operator/common/test/programs/process.ts';
import { expect, test } from 'vitest';
import { CHART } from '../chart/helm.ts';

const SOURCE = join(import.meta.dirname, 'vrl');
const FILES = ['src/main.rs', 'Cargo.toml', 'Cargo.lock'];
const isCached = existsSync(await builtPath('vrl', SOURCE, FILES));
const canBuild = process.env.QUORUM_NIGHTLY !== undefined && (await findProgram('cargo')) !== undefined;

async function vrl(): Promise<string> {
  return ensureBuilt(
    'vrl',
    SOURCE,
    FILES,
    () => {},
    async (target) => {
      const folder = join(dirname(target), 'target');
      const env = { ...process.env, PATH: searchPath() };
      await run('cargo', ['build', '--locked', '--target-dir', folder], { cwd: SOURCE, env });
      await run('cp', [join(folder, 'debug', 'quorum-operator-vrl'), target]);
      await run('rm', ['-rf', folder]);
    },
  );
}

const labels = {
  'quorum-operator.io/consortium': 'demo',
  'quorum-operator.io/organization': 'alpha',
  'app.kubernetes.io/instance': 'alpha-member',
};
const event = (message: string, container: string) => ({
  message,
  timestamp: '2026-02-01T00:00:00Z',
  kubernetes: { pod_labels: labels, container_name: container },
});

test.skipIf(!isCached && !canBuild)(
  "VRL (QUORUM_NIGHTLY=1, cargo): Vector's program extracts owner, program, level and time",
  async () => {
    const ledger = '{"level":30,"time":"2026-01-01T00:00:00.123Z","program":"ledger","event":"block"}';
    const geth = '{"lvl":"warn","msg":"Round change","t":"2026-01-01T00:00:00Z"}';
    const events = [
      event(ledger, 'door'),
      event(geth, 'geth'),
      event('{"lvl":"eror"}', 'geth'),
      event('2026-01-01 00:00:00.000 [main] ERROR c.q.t.Launcher - failed', 'tessera'),
      event('[1,2]', 'other'),
      { message: '{"level":60}', timestamp: '2026-02-01T00:00:00Z', kubernetes: {} },
    ];
    const input = events.map((one) => JSON.stringify(one)).join('\n');
    const { stdout, stderr } = await run(await vrl(), [join(CHART, 'files/collector/named.vrl')], { input });
    expect(stderr).toBe('');
    const results = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const owner = { consortium: 'demo', organization: 'alpha', member: 'alpha-member' };
    const at = '2026-01-01T00:00:00Z';
    expect(results[0]).toMatchObject({ ...owner, program: 'ledger', level: 'info', message: ledger });
    expect(Date.parse(results[0].timestamp)).toBe(Date.parse('2026-01-01T00:00:00.123Z'));
    expect(results[1]).toMatchObject({ ...owner, program: 'geth', level: 'warn', message: geth, timestamp: at });
    expect(results[2]).toMatchObject({ program: 'geth', level: 'error' });
    expect(results[3]).toMatchObject({
      ...owner,
      program: 'tessera',
      level: 'error',
      timestamp: '2026-02-01T00:00:00Z',
    });
    expect(results[4]).toMatchObject({ ...owner, program: 'other', level: 'info', message: '[1,2]' });
    expect(results[5]).toMatchObject({ consortium: '', organization: '', member: '', level: 'fatal' });
  },
  1_800_000,
);
