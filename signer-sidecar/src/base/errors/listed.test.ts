import { expect, test } from 'vitest';
import { fileRefused } from './payments.ts';

test('a refused file lists its first 100 errors and each further kind, counts all, and names every refused recipient', () => {
  const denied = Array.from({ length: 300 }, (_, at) => ({
    line: at + 1,
    reason: 'policy_denied',
    message: '',
    recipient: `0x${at % 150}`,
  }));
  const last = { line: 301, reason: 'no_asset', message: '' };
  expect(fileRefused([...denied, last, { ...last, line: 302 }]).data).toMatchObject({
    errors: [...denied.slice(0, 100), last],
    errorCount: 302,
    recipients: denied.slice(0, 150).map(({ recipient }) => recipient),
  });
});
