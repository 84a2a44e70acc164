import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OPENAPI_URL } from '@quorum-operator/signer-sidecar/test/gateway/openapi-fixture.ts';
import openapiTS, { astToString } from 'openapi-typescript';
// This workspace has TypeScript 5, whose compiler API openapi-typescript needs.
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';

const CLIENT = `
type Pay = operations['postTransfers'];
type Body = Pay['requestBody']['content']['application/json'];
const minimal: Body = { amount: '1', receiver: '0x' };
// @ts-expect-error
const incomplete: Body = { amount: '1' };
const invitation: operations['postUsers']['requestBody']['content']['application/json'] = { issuer: 'i', subject: 's' };
const poll = (response: Pay['responses'][202]): string | undefined => response.headers.Location;
const isPaid = ({ holder, matches }: Pay['responses']['default']['content']['application/problem+json']) =>
  holder?.outcome === 'moved' && matches?.recipient && matches.token && matches.amount;
`;

test('a client with the types of openapi-typescript compiles', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-client-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'client.ts');
  writeFileSync(file, astToString(await openapiTS(OPENAPI_URL)) + CLIENT);
  const program = ts.createProgram([file], { strict: true, noEmit: true, types: [], lib: ['lib.es5.d.ts'] });
  expect(ts.getPreEmitDiagnostics(program).map(({ messageText }) => messageText)).toEqual([]);
});
