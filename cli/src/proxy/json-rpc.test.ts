import { expect, test } from 'vitest';
import { failure, parseMessage, splitJson, withAdviceInMessage } from './json-rpc.ts';

test.each([
  ['[]', []],
  [' [ 1 , "a,]" , {"b":[2,3]} ]\n', ['1', '"a,]"', '{"b":[2,3]}']],
  ['["\\\\", "\\"]", []]', ['"\\\\"', '"\\"]"', '[]']],
  ['{"a":{"id":1},"id" : 2}', ['"a"', '{"id":1}', '"id"', '2']],
])('splits %s into its top-level parts', (json, parts) => {
  expect(splitJson(json)).toEqual(parts);
});

test.each([
  ['{"id":18446744073709551615,"method":"m"}', '18446744073709551615'],
  ['{"method":"id","params":[{"id":1}],"id":"x"}', '"x"'],
  ['\uFEFF {"id":0}', '0'],
  ['{"method":"m"}', 'null'],
  ['null', 'null'],
  ['[["id",1]]', 'null'],
])('an error for %s has the id %s', (body, id) => {
  const [call] = parseMessage(Buffer.from(body)).calls;
  expect(failure(call, new Error('no'))).toBe(`{"jsonrpc":"2.0","id":${id},"error":{"code":-32000,"message":"no"}}`);
});

test.each([
  [Buffer.from(''), -32700],
  [Buffer.from('{"id":'), -32700],
  [Buffer.from([0x22, 0xff, 0x22]), -32700],
  [Buffer.from('[]'), -32600],
])('the body %s is refused with %i', (body, code) => {
  expect(() => parseMessage(body)).toThrow(expect.objectContaining({ code }));
});

test.each([
  [{ reason: 'missing_scope', action: 'Ask.' }, { message: 'no. Ask. [missing_scope]' }],
  [{ reason: 'rejected', action: 'Ask.' }, { message: 'no' }],
  ['0x08c379a0', { message: 'no', data: '0x08c379a0' }],
])("converts an error with data %j to geth's format", (data, expected) => {
  expect(withAdviceInMessage({ code: 3, message: 'no', data })).toEqual({ code: 3, ...expected });
});
