import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readArtifact } from './artifact.ts';

const folder = mkdtempSync(join(tmpdir(), 'artifact-'));
afterAll(() => rmSync(folder, { recursive: true }));

function read(content: unknown, encoding: BufferEncoding = 'utf8') {
  writeFileSync(join(folder, 'Token.json'), `\uFEFF${JSON.stringify(content)}\r\n`, encoding);
  return readArtifact(join(folder, 'Token.json'));
}

const inputs = [{ type: 'tuple[]', components: [{ type: 'address' }, { type: 'uint8' }] }, { type: 'string' }];
const abi = [{ type: 'receive' }, { type: 'constructor', inputs }];

test.each<[string, unknown, BufferEncoding]>([
  ['Foundry', { object: '0x6080' }, 'utf8'],
  ['Hardhat', '0x6080', 'utf8'],
  ['a PowerShell redirection', '6080', 'utf16le'],
])('reads the code and the constructor from %s', async (_, bytecode, encoding) => {
  expect(await read({ abi, bytecode }, encoding)).toEqual({
    code: '0x6080',
    signature: 'constructor((address,uint8)[],string)',
  });
});

test.each([
  [null, 'abi and bytecode'],
  [abi, 'abi and bytecode'],
  [{ abi, bytecode: '0x' }, 'no code'],
  [{ abi, bytecode: '0x73__$53aea86b7d70b31448b230b20ae141a537$__' }, 'library'],
  [{ abi, bytecode: '0x608' }, 'not hex'],
])('refuses %j', (content, problem) => expect(read(content)).rejects.toThrow(problem));
