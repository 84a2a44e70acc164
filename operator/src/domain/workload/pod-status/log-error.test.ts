import { expect, test } from 'vitest';
import { errorIn, quotable } from './log-error.ts';

const info = '{"lvl":"info","msg":"Starting Geth on Ethereum mainnet...","t":"2026-12-26T13:34:49.290134781Z"}';

test.each([
  [
    'geth init',
    [
      'INFO [12-26|13:34:48.403] Persisted trie from memory database      nodes=0 size=0.00B',
      `Fatal: Failed to write genesis block: database contains incompatible genesis (have ${'42'.repeat(32)})`,
    ],
    'Fatal: Failed to write genesis block: database contains incompatible genesis (have [redacted])',
  ],
  [
    'an unknown flag of geth',
    ['COPYRIGHT:', '   Copyright 2013-2021 The go-ethereum Authors', '   ', 'flag provided but not defined: -nope'],
    'flag provided but not defined: -nope',
  ],
  [
    'a JSON record of geth, without its time and other fields',
    [
      info,
      '{"lvl":"crit","msg":"Failed to store header","err":"no space left on device","data":"0x01","t":"now"}',
      info,
    ],
    'Failed to store header: no space left on device',
  ],
  [
    'a Go panic',
    [info, 'panic: nil map', '', 'goroutine 1 [running]:', 'main.run(0xc000123456)', '\t/src/main.go:12 +0x1d'],
    'panic: nil map',
  ],
  ['the end of a long Go trace', ['created by eth.(*handler).Start', '\t/src/handler.go:400 +0x1d'], undefined],
  [
    "the gateway's last line, ignoring earlier errors and module output",
    ['1234"}', '{"level":50,"msg":"earlier"}', '{"level":40,"line":"C_Login 1234"}', 'cannot listen on port 8443'],
    'cannot listen on port 8443',
  ],
  [
    'an uncaught exception',
    [
      '    throw error;',
      '    ^',
      '',
      'TypeError: x is not a function',
      '    at run (main.mjs:1:2)',
      '',
      'Node.js v24.1.0',
    ],
    'TypeError: x is not a function',
  ],
  [
    'Postgres',
    [
      '2026-12-26 13:00:00.120 GMT [9] PANIC:  could not write to file "pg_wal/xlogtemp.9": No space left on device',
      '2026-12-26 13:00:00.121 UTC [12] FATAL:  the database system is starting up',
      '2026-12-26 13:00:00.125 UTC [1] LOG:  database system is shut down',
    ],
    'PANIC: could not write to file "pg_wal/xlogtemp.9": No space left on device',
  ],
  ['a log without an error', [info], undefined],
  ['an empty log', [], undefined],
])('finds the error of %s', (_, lines, expected) => {
  expect(errorIn(`${lines.join('\n')}\n`)).toBe(expected);
});

test.each([
  ['postgres://signer:%s@db:5432/signer', 'p@ss:word'],
  ['jdbc:postgresql://db/tessera?user=t&password=%s&ssl=true', 'hunter22'],
  ['PKCS11_PIN="%s" was refused', 'two words'],
  ['{"pin":"%s"}', '1234'],
  ['bad password: %s', 'hunter22'],
  ['Authorization: Bearer %s', 'opaque'],
  ['token %s expired', 'eyJhbGciOiJub25lIn0.e30.c2ln'],
  ['key %s is invalid', `0x${'ab'.repeat(32)}`],
  ['key %s is invalid', Buffer.alloc(32, 'not a key?').toString('base64')],
  ['cannot parse -----BEGIN EC PRIVATE KEY-----\n%s\n-----END EC PRIVATE KEY-----', 'MHcCAQEE'],
])('redacts %s', (template, secret) => {
  const text = errorIn(`Fatal: ${template.replace('%s', secret)}`);
  expect(text).toContain('[redacted]');
  expect(text).not.toContain(secret.slice(-4));
});

test('keeps paths and addresses, and limits the length', () => {
  const text = `open /var/lib/quorum/data/geth/chaindata/000123.ldb for 0x${'aB1'.repeat(13)}0: permission denied`;
  expect(quotable(text)).toBe(text);
  expect(quotable('word '.repeat(500))).toHaveLength(400);
});
