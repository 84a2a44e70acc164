import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { OtherGateway } from '@quorum-operator/common/contracts/gateway-config.ts';
import { pino } from 'pino';
import { afterAll, expect, test } from 'vitest';
import { pollGatewaysFile } from './gateways-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorum-doors-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('reloads the file when it changes, and keeps the previous list if it is invalid', () => {
  const file = join(folder, 'doors.json');
  const applied: OtherGateway[][] = [];
  const gateways = pollGatewaysFile(file, (list) => applied.push(list), pino({ level: 'silent' }), 3_600_000);
  expect(applied).toEqual([]); // The file does not exist yet.
  const one = { name: 'a', url: 'https://a.ns.svc:8443' };
  const two = { name: 'b', url: 'https://b.ns.svc:8443', tessera: 't' };
  for (const text of [
    JSON.stringify({ doors: [one] }),
    '{',
    JSON.stringify({ doors: [{ name: 'a', url: 'http://a.ns.svc:8443' }] }), // Invalid: no TLS.
    JSON.stringify({ doors: [one, two] }),
    JSON.stringify({ doors: [one, two] }),
  ]) {
    writeFileSync(file, text);
    gateways.check();
  }
  expect(applied).toEqual([[one], [one, two]]);
  gateways.close();
});
