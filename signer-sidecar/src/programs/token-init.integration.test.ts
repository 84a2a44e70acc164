import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runTokenInit } from './token-init.ts';

test('reports a DNS outage in the termination message of a failed token Job', async () => {
  const silent = createSocket('udp4');
  await once(silent.bind(0, '127.0.0.1'), 'listening');
  const folder = await mkdtemp(join(tmpdir(), 'token-init-'));
  onTestFinished(async () => {
    silent.close();
    await rm(folder, { recursive: true });
  });
  const terminationLog = join(folder, 'termination-log');
  await writeFile(terminationLog, '');
  const dns = { resolvConf: `search svc.corp.test\nnameserver 127.0.0.1:${silent.address().port}\n`, timeoutMs: 50 };
  await expect(runTokenInit(join(folder, 'absent.json'), terminationLog, dns)).rejects.toThrow('absent.json');
  expect(await readFile(terminationLog, 'utf8')).toContain('networkPolicy.dns');
});
