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
  ['an ambiguous PIN, if the gateway reports no credential version', '\uFEFF1234', undefined, /No PIN was tried$/],
])('spends no login attempt of the HSM token on %s', async (_, content, encoding, message) => {
  const folder = mkdtempSync(join(tmpdir(), 'pin-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'pin'), content);
  const values = { 'pin-file': join(folder, 'pin'), 'pin-encoding': encoding } as Values;
  await expect(currentPin(values, { call: async () => ({}) } as unknown as GatewayClient)).rejects.toThrow(message);
});
