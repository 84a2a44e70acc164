import pg from 'pg';
import { expect, test } from 'vitest';
import { isConnectionLoss } from './postgres-errors.ts';

const serverError = (code: string) => Object.assign(new pg.DatabaseError(code, 0, 'error'), { code });
const socketError = (code: string) => Object.assign(new Error(code), { code });

test.each([
  [socketError('EPIPE'), true],
  [socketError('ECONNRESET'), true],
  [serverError('57P01'), true],
  [serverError('08P01'), true],
  [serverError('25006'), true],
  [serverError('57014'), false],
  [serverError('23505'), false],
])('%s is a lost connection: %s', (error, lost) => {
  expect(isConnectionLoss(error)).toBe(lost);
});
