import { expect, test } from 'vitest';
import { parseLine, renderLine } from './line.ts';

const timestamp = '2026-06-01T12:00:00.123456789Z';

test.each([
  ['pino', '{"level":40,"time":1780315200000,"pid":7,"msg":"slow","node":"a"}', 'warn', 'slow', { node: 'a' }],
  [
    'GoQuorum',
    '{"lvl":"eror","msg":"bad block","t":"2026-06-01T12:00:00Z","number":7}',
    'error',
    'bad block',
    { number: 7 },
  ],
  ['logback', '{"@timestamp":"2026-06-01T12:00:00Z","level":"WARN","message":"peer"}', 'warn', 'peer', {}],
  ['text', 'INFO plain {not json', 'info', 'INFO plain {not json', {}],
])('parses a log line in %s format', (_, content, level, message, fields) => {
  const line = parseLine(`${timestamp} ${content}`);
  expect(line).toMatchObject({ level, message, fields });
  expect(line.time).toMatch(/^2026-06-01T12:00:00/);
});

test('escapes terminal control characters in a log line', () => {
  const text = renderLine('a/b/c', parseLine(`${timestamp} {"level":30,"msg":"x\\u001b[2Jy","k":"a b"}`));
  expect(text).toBe('2026-06-01T12:00:00.123456789Z a/b/c INFO  x\\x1b[2Jy k="a b"');
});
