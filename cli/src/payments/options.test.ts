import { expect, test } from 'vitest';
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

test('refuses two values for one filter', async () => {
  await expect(payments(['--state', 'mined', '--state', 'failed'])).rejects.toThrow('--state is given twice');
});
