import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { GatewayClient } from '../gateway/client.ts';
import type { Values } from './options.ts';
import { currentPin } from './pin.ts';

test.each([
  ['an empty PIN', '\n', undefined, /is empty/],
  ['a misspelt encoding', '\uFEFF1234', 'rwa', /^--pin-encoding must/],
  ['an ambiguous PIN, after a PIN change', '\uFEFF1234', undefined, /No PIN was tried$/],
])('spends no login attempt of the HSM token on %s', async (_, content, encoding, message) => {
  const folder = mkdtempSync(join(tmpdir(), 'pin-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'pin'), content);
  const values = { 'pin-file': join(folder, 'pin'), 'pin-encoding': encoding } as Values;
  const gateway = { call: async () => ({ credentialVersion: 2 }) } as unknown as GatewayClient;
  await expect(currentPin(values, gateway)).rejects.toThrow(message);
});
