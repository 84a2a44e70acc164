import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { programForTests } from '@quorum-operator/common/test/programs-fixture.ts';
import { afterAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { findHelm, render } from '../chart/helm.ts';
import { ensureCollector, hasCollector } from './collector/otelcol.ts';

const folder = mkdtempSync(join(tmpdir(), 'otelcol-'));
/** Credentials of the S3-compatible test server. */
const KEYS = ['tester', 'of-this-test-only'] as const;
const env = {
  ...process.env,
  KUBE_NODE_NAME: 'machine',
  AWS_ACCESS_KEY_ID: KEYS[0],
  AWS_SECRET_ACCESS_KEY: KEYS[1],
};
afterAll(() => rmSync(folder, { recursive: true }));

async function configuration(sink: string, ...more: string[]): Promise<string> {
  const values = ['kind=OpenTelemetry', `sink=${sink}`, ...more].flatMap((one) => [
    '--set',
    `logging.collector.${one}`,
  ]);
  const map = (await render({ args: values })).find(({ metadata }) => metadata.name === 'quorum-collector');
  const file = join(folder, `${sink}.yaml`);
  writeFileSync(file, map.data['otelcol.yaml']);
  return file;
}

/** Adapts the configuration to a test folder, and drops the processor that reads pod labels from the API server. */
async function runnable(testFolder: string, sink: string, ...more: string[]): Promise<string> {
  const config = parse(readFileSync(await configuration(sink, ...more), 'utf8'));
  config.extensions.file_storage.directory = join(testFolder, 'buffer');
  const { file_log: source } = config.receivers;
  source.include = source.include.map((path: string) => path.replace('/var/log', testFolder));
  config.service.pipelines.logs.processors.shift();
  if (sink === 'loki') Object.assign(config.exporters.otlp_http, { encoding: 'json', compression: 'none' });
  if (sink === 's3') config.exporters.awss3.sending_queue.batch.flush_timeout = '1s';
  const file = `${testFolder}.yaml`;
  writeFileSync(file, stringify(config));
  return file;
}

/** Writes a container's log file in the container runtime's format. */
function writeContainerLog(testFolder: string, container: string, name: string, lines: readonly string[]): void {
  const pod = 'demo-alpha_alpha-member-0_0b46ad8f-7a3c-4c0e-9a54-0a7a7e0c2d11';
  mkdirSync(join(testFolder, 'pods', pod, container), { recursive: true });
  const text = lines.map((line) => `2026-02-01T00:00:00.5Z stdout ${line}\n`).join('');
  writeFileSync(join(testFolder, 'pods', pod, container, name), text);
}

async function withCollector(config: string, check: () => Promise<unknown>): Promise<void> {
  const args = ['--config', config, '--feature-gates=stanza.synchronousLogEmitter'];
  const collector = spawn(await ensureCollector(() => {}), args, { env, stdio: 'ignore' });
  const ended = once(collector, 'exit');
  try {
    await check();
  } finally {
    collector.kill('SIGKILL');
    await ended;
  }
}

interface Attribute {
  key: string;
  value: { stringValue: string };
}

interface Written {
  resourceLogs: {
    resource: { attributes: Attribute[] };
    scopeLogs: { logRecords: { timeUnixNano: string; attributes?: Attribute[]; body: { stringValue: string } }[] }[];
  }[];
}

function linesOf(file: string) {
  return existsSync(file) ? linesIn(readFileSync(file, 'utf8').split('\n').slice(0, -1)) : [];
}

/** @param batches OTLP requests as JSON */
function linesIn(batches: readonly string[]) {
  return batches.flatMap((batch) =>
    (JSON.parse(batch) as Written).resourceLogs.flatMap(({ resource, scopeLogs }) => {
      return scopeLogs.flatMap(({ logRecords }) =>
        logRecords.map(({ timeUnixNano, attributes = [], body }) => {
          const { container, program, level } = Object.fromEntries(
            [...resource.attributes, ...attributes].map(({ key, value }) => [key, value.stringValue]),
          );
          const time = new Date(Number(BigInt(timeUnixNano) / 1_000_000n)).toISOString();
          return { container, program, level, time, line: body.stringValue };
        }),
      );
    }),
  );
}

describe.skipIf(findHelm() === undefined || !(await hasCollector()))(
  'OpenTelemetry Collector (QUORUM_NIGHTLY=1, Go; or in the cache)',
  () => {
    test.each([['loki', 'endpoint=https://loki.example:3100'], ['s3', 'bucket=logs', 'region=eu-1'], ['file']])(
      'accepts the configuration for %s',
      async (sink, ...more) => {
        const program = await ensureCollector(() => {});
        const { stderr } = await run(program, ['validate', '--config', await configuration(sink, ...more)], { env });
        expect(stderr).toBe('');
      },
      1_800_000,
    );

    test('resends buffered lines after a kill, even if their log file is gone', async () => {
      let ready = false;
      const refused: string[] = [];
      const received: string[] = [];
      const server = createServer(async (request, response) => {
        const body = await text(request);
        (ready ? received : refused).push(body);
        response.writeHead(ready ? 200 : 503).end();
      }).listen(0, '127.0.0.1');
      await once(server, 'listening');
      const { port } = server.address() as AddressInfo;
      const testFolder = join(folder, 'unsent');
      const file = await runnable(testFolder, 'loki', `endpoint=http://127.0.0.1:${port}`);
      writeContainerLog(testFolder, 'door', '0.log', ['F {"level":30,"msg":"one"}']);
      const one = '\\"msg\\":\\"one\\"';
      try {
        // A line is buffered on disk before its first send attempt.
        await withCollector(file, () => expect.poll(() => refused.join(), { timeout: 30_000 }).toContain(one));
        rmSync(join(testFolder, 'pods'), { recursive: true });
        ready = true;
        await withCollector(file, () => expect.poll(() => received.join(), { timeout: 30_000 }).toContain(one));
      } finally {
        server.close();
      }
    }, 90_000);

    test("writes to a real S3-compatible server (versitygw) with the chart's configuration", async ({ skip }) => {
      const versitygw = await programForTests('versitygw');
      if (versitygw === undefined) return skip('no versitygw');
      const testFolder = join(folder, 'bucket');
      const stored = join(testFolder, 'stored');
      mkdirSync(join(stored, 'logs'), { recursive: true });
      mkdirSync(join(testFolder, 'meta'));
      const port = await freePort();
      const server = spawn(
        versitygw,
        ['--port', `127.0.0.1:${port}`, '--quiet', 'posix', '--sidecar', join(testFolder, 'meta'), stored],
        { env: { ROOT_ACCESS_KEY: KEYS[0], ROOT_SECRET_KEY: KEYS[1] }, stdio: 'ignore' },
      );
      const ended = once(server, 'exit');
      const written = () => {
        const files = readdirSync(join(stored, 'logs'), { recursive: true, encoding: 'utf8' });
        const objects = files.filter((name) => /^quorum\/\d{4}-\d\d-\d\d\/.*\.json\.gz$/.test(name));
        return linesIn(objects.map((name) => gunzipSync(readFileSync(join(stored, 'logs', name))).toString()));
      };
      try {
        const values = [`endpoint=http://127.0.0.1:${port}`, 'bucket=logs', 'region=us-east-1'];
        const file = await runnable(testFolder, 's3', ...values);
        writeContainerLog(testFolder, 'door', '0.log', ['F {"level":40,"msg":"one"}', 'F {"level":30,"msg":"two"}']);
        await withCollector(file, () => expect.poll(() => written().length, { timeout: 60_000 }).toBe(2));
        expect(
          written()
            .map(({ container, level, line }) => `${container} ${level} ${line}`)
            .sort(),
        ).toEqual(['door info {"level":30,"msg":"two"}', 'door warn {"level":40,"msg":"one"}']);
      } finally {
        server.kill();
        await ended;
      }
    }, 300_000);

    test("preserves the order of interleaved programs' lines, which the hash chain needs", async () => {
      const testFolder = join(folder, 'turns');
      const file = await runnable(testFolder, 'file', `directory=${testFolder}/out`);
      const logged = Array.from({ length: 12 }, (_, index) => {
        const program = index % 2 === 0 ? 'door' : 'ledger';
        return JSON.stringify({ level: index % 3 === 0 ? 40 : 30, program, msg: `${index}` });
      });
      writeContainerLog(
        testFolder,
        'door',
        '0.log',
        logged.map((line) => `F ${line}`),
      );
      await withCollector(file, async () => {
        const out = () => linesOf(join(testFolder, 'out', 'machine.json')).map(({ line }) => line);
        await expect.poll(() => out().length, { timeout: 30_000 }).toBe(logged.length);
        expect(out()).toEqual(logged);
      });
    }, 60_000);

    test('extracts program, level and time, keeps lines unchanged, and reads rotated files first', async () => {
      const testFolder = join(folder, 'lines');
      const file = await runnable(testFolder, 'file', `directory=${testFolder}/out`);
      const ledger =
        '{"level":30,"time":"2026-01-01T00:00:00.123Z","program":"ledger","event":"block","text":"é\\u001b <"} ';
      const geth = '{"lvl":"eror","msg":"Round change","t":"2026-01-01T00:00:00Z"}';
      const tessera = '2026-01-01 00:00:00.000 [main] ERROR c.q.t.Launcher - failed';
      const postgres = '2026-01-01 00:00:00.000 UTC [1] LOG:  ready';
      writeContainerLog(testFolder, 'door', '0.log.20260101-000000', ['F {"level":60}']);
      writeContainerLog(testFolder, 'door', '0.log', [`P ${ledger.slice(0, 40)}`, `F ${ledger.slice(40)}`]);
      writeContainerLog(testFolder, 'geth', '0.log', [`F ${geth}`]);
      writeContainerLog(testFolder, 'tessera', '0.log', [`F ${tessera}`, 'F [1,2]']);
      writeContainerLog(testFolder, 'postgres', '0.log', [`F ${postgres}`]);

      const runtimeTime = '2026-02-01T00:00:00.500Z';
      await withCollector(file, async () => {
        const out = () => linesOf(join(testFolder, 'out', 'machine.json'));
        await expect.poll(() => out().length, { timeout: 30_000 }).toBe(6);
        expect(out()).toEqual(
          expect.arrayContaining([
            { container: 'door', program: 'ledger', level: 'info', time: '2026-01-01T00:00:00.123Z', line: ledger },
            { container: 'geth', program: 'geth', level: 'error', time: '2026-01-01T00:00:00.000Z', line: geth },
            { container: 'tessera', program: 'tessera', level: 'error', time: runtimeTime, line: tessera },
            { container: 'tessera', program: 'tessera', level: 'info', time: runtimeTime, line: '[1,2]' },
            { container: 'postgres', program: 'postgres', level: 'info', time: runtimeTime, line: postgres },
          ]),
        );
        expect(out()[0]).toMatchObject({ container: 'door', level: 'fatal', line: '{"level":60}' });
      });
    }, 60_000);
  },
);
