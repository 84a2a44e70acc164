import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { statementJson } from '@quorum-operator/common/contracts/statement.ts';
import { credit, head, rendered, summary } from '@quorum-operator/common/test/sample-statement.ts';
import { expect, test } from 'vitest';
import { PLUGIN, runPlugin, startPlugin } from '../../test/plugin.ts';
import { standInAccess } from '../../test/stand-in-access.ts';

const JSON_TYPE = { 'content-type': 'application/json' };

test.each([
  [{}, 0],
  [{ reconciled: false }, 3],
  [{ unrecorded: 1 }, 4],
])('a statement with %j exits with %i', async (end, code) => {
  const { gateway, access } = await standInAccess();
  const stdout = rendered(statementJson(head), [credit], end);
  gateway.next.push((response) => response.writeHead(200, JSON_TYPE).end(stdout));
  expect(await runPlugin(['statement', '-o', 'json', '--zero', '--until', '2026-02-01', ...access])).toMatchObject({
    code,
    stdout,
  });
  expect(gateway.requests[0]!.target).toBe(
    'GET /v1/statement?token=native&zero=true&until=2026-02-01T00%3A00%3A00.000Z',
  );
});

test.each(['text', 'csv'])('reads dates and writes %s in the given time zone', async (output) => {
  const { gateway, access } = await standInAccess();
  const since = '2025-12-31T23:00:00.000Z';
  const body = rendered(statementJson({ ...head, since }), [{ ...credit, time: since }]);
  gateway.next.push((response) => response.writeHead(200, JSON_TYPE).end(body));
  const options = ['--since', '2026-01-01', '--time-zone', 'Europe/Berlin', '-o', output];
  const { stdout } = await runPlugin(['statement', ...options, ...access]);
  expect(decodeURIComponent(gateway.requests[0]!.target)).toContain(`since=${since}`);
  expect(stdout).toMatch(/^(entry,)?2026-01-01T00:00:00\+01:00.*invoice-1/m);
  expect(stdout).not.toMatch(/\dZ/);
});

test('an aborted response fails, and has no result row', async () => {
  const { gateway, access } = await standInAccess();
  gateway.next.push((response) =>
    response.writeHead(200, JSON_TYPE).write(rendered(statementJson(head)), () => response.socket!.end()),
  );
  const result = await runPlugin(['statement', '-o', 'csv', ...access]);
  expect(result).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining('was cut off') });
});

test('a closed pipe does not pass for a reconciled statement', async () => {
  const { gateway, access } = await standInAccess();
  gateway.next.push((response) => response.writeHead(200, JSON_TYPE).end(rendered(statementJson(head))));
  const plugin = startPlugin(['statement', ...access]);
  plugin.child.stdout.destroy();
  expect(await plugin.code).toBe(1);
});

const nightly = test.skipIf(process.env.QUORUM_NIGHTLY !== '1');

nightly.each(['text', 'csv', 'json'])('writes 100 MB of %s with a heap of 64 MB (QUORUM_NIGHTLY=1)', async (output) => {
  const { gateway, access } = await standInAccess();
  function* pieces() {
    const format = statementJson(head);
    yield format.start;
    for (let index = 0; index < 10_000; index++) yield format.entry({ ...credit, reference: 'x'.repeat(10_000) });
    yield format.end({ ...summary, credits: '50000' });
  }
  gateway.next.push((response) => Readable.from(pieces()).pipe(response.writeHead(200, JSON_TYPE)));
  const child = spawn(process.execPath, ['--max-old-space-size=64', PLUGIN, 'statement', '-o', output, ...access]);
  let bytes = 0;
  child.stdout.on('data', ({ length }) => (bytes += length));
  expect(await once(child, 'close')).toEqual([0, null]);
  expect(bytes).toBeGreaterThan(100e6);
});
