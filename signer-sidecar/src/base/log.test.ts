import { expect, test } from 'vitest';
import { createLogger } from './log.ts';

test('redacts secrets up to two levels deep', () => {
  const lines: string[] = [];
  const log = createLogger('info', 'door', { write: (line) => lines.push(line) });
  log.info({ pin: 'CANARY', headers: { authorization: 'CANARY' }, request: { headers: { token: 'CANARY' } } }, 'x');
  expect(lines.join('')).toContain('[redacted]');
  expect(lines.join('')).not.toContain('CANARY');
});
