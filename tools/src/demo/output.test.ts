import { expect, test } from 'vitest';
import { consoleOutput, type Screen } from './output.ts';

function show(screen: Omit<Screen, 'write'>, env: NodeJS.ProcessEnv = {}): string {
  let text = '';
  const output = consoleOutput({ ...screen, write: (more) => (text += more) }, env);
  for (const ready of [0, 0, 4]) output.progress({ ready, total: 11, detail: `node:\n${'slow '.repeat(20)}` });
  output.progress({ ready: 11, total: 11 });
  output.line('next');
  output.endProgress();
  return text.replaceAll(/\[ *[\d.]+s\] +/g, '');
}

test.each([
  ['a pipe', {}, {}],
  ['a dumb terminal', { isTTY: true }, { TERM: 'dumb' }],
])('progress in %s is one line that appends each new count', (_, screen, env) => {
  expect(show(screen, env)).toBe('Ready: 0/11 4/11 11/11\nnext\n');
});

test('progress in a terminal is redrawn and never wraps', () => {
  expect(show({ isTTY: true, columns: 50 }).split('\r\x1b[K')).toEqual([
    '',
    'Ready: 0/11, waiting for node: slow ',
    'Ready: 0/11, waiting for node: slow ',
    'Ready: 4/11, waiting for node: slow ',
    'Ready: 11/11\nnext\n',
  ]);
});
