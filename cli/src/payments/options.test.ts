import { expect, test } from 'vitest';
import { call } from './call.ts';
import { payments } from './list.ts';
import { pay } from './pay.ts';
import { settle } from './settle.ts';

// No token source is given, so a command that passes its guard fails with another error.

test.each(['--private-from=key', '--privacy-flag=1', '--mandatory-for=key'])(
  'refuses %s without recipients, which would otherwise make a public payment',
  async (flag) => {
    await expect(pay(['1', `0x${'1'.repeat(40)}`, flag])).rejects.toThrow(/need --private-for or --private$/);
  },
);

test.each([
  ['--as=paied --reason=statement', /^--as /],
  ['--as=not-paid', /^--reason /],
])('does not free a reference with settle %s', async (flags, message) => {
  await expect(settle([`0x${'1'.repeat(64)}`, ...flags.split(' ')])).rejects.toThrow(message);
});

const ADDRESS = `0x${'1'.repeat(40)}`;
const COMMANDS = { pay, call, payments };

test.each([
  ['pay 48250 @ --token @', ['--units token', '--units base']],
  ['pay 48250 @ --token @ --dry-run', ['--units token']],
  ['pay 48250 @ --token @ --mint', ['--units token']],
  ['pay 98.50 @ --units token', ['--token ADDRESS', '--token native']],
  ['pay 98.50 @ --yes', ['--token native', '--units token']],
  ['pay 1 @ --token @ --units tokens', ['token, base']],
  ['pay 1.250 @ --token @ --units token', ['1.25 or 1250']],
  ['pay 1,250 @ --token @ --units base', ['1250 or 1,25']],
  ['pay 1 @ --token native --units token --reference r --send-reference', ['--token ADDRESS']],
  ['call @ deposit() --value 5', ['--units token']],
  ['call @ deposit() --value 1.250 --units token', ['1.25 or 1250']],
  ['call @ deposit() --value 1.5 --units base', ['no decimal places']],
  ['call @ deposit() --value 1e18 --units base', ['plain number']],
  ['call @ burn(uint256) 5 --units token', ['only to --value']],
  ['payments --amount 48250', ['--token native', '--units token']],
  ['payments --max-amount 1.250 --token @ --units token', ['1.25 or 1250']],
])('refuses %s, and names %j', async (line, advice) => {
  const [name, ...args] = line.replaceAll('@', ADDRESS).split(' ');
  const message = await COMMANDS[name as keyof typeof COMMANDS](args).catch((error: Error) => error.message);
  for (const text of advice) expect(message).toContain(text);
});

test('refuses two values for one filter', async () => {
  await expect(payments(['--state', 'mined', '--state', 'failed'])).rejects.toThrow('--state is given twice');
});
