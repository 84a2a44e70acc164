import { expect, test } from 'vitest';
import { createLogger } from './log.ts';

test('redacts secrets up to two levels deep', () => {
  const lines: string[] = [];
  const log = createLogger('info', 'door', { write: (line) => lines.push(line) });
  log.info({ pin: 'CANARY', headers: { authorization: 'CANARY' }, request: { headers: { token: 'CANARY' } } }, 'x');
  expect(lines.join('')).toContain('[redacted]');
  expect(lines.join('')).not.toContain('CANARY');
});

test('redacts the values that a database error quotes', () => {
  const lines: string[] = [];
  const err = Object.assign(new Error('violates a constraint'), {
    detail: 'CANARY',
    params: ['CANARY'],
    where: 'CANARY',
  });
  createLogger('info', 'door', { write: (line) => lines.push(line) }).error({ err }, 'x');
  expect(lines.join('')).toContain('violates a constraint');
  expect(lines.join('')).not.toContain('CANARY');
});
