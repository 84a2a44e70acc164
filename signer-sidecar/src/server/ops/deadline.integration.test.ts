import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { nodeUri, OPERATOR_URI, TestPki, testConfig } from '../../../test/gateway/gateway-fixture.ts';
import { readTlsFiles } from '../../base/tls-files.ts';
import { type DumpTarget, OpsServer } from './server.ts';

test.skipIf(process.env.QUORUM_NIGHTLY !== '1')(
  'only the load of a dump may outlast the deadline for a request (QUORUM_NIGHTLY=1)',
  async () => {
    const pki = await TestPki.create();
    onTestFinished(() => pki.remove());
    const load: DumpTarget = async (lines) => {
      let count = 0;
      for await (const _ of lines) count += 1;
      return { lines: count };
    };
    const [tls, log] = [readTlsFiles(pki.tls), pino({ level: 'silent' })];
    const server = new OpsServer({ config: testConfig(pki, {}), tls: () => tls, load, log } as never);
    const port = await server.listen();
    onTestFinished(() => server.close());
    const begin = (method: string, path: string, client: { certificatePem: string; keyPem: string }) => {
      const { certificatePem: cert, keyPem: key } = client;
      const outgoing = request({ host: '127.0.0.1', port, method, path, cert, key, ca: tls.organizationCa });
      outgoing.write('first\n');
      return outgoing;
    };
    const loading = begin('PUT', '/database', await pki.issue(pki.organization, nodeUri('backup')));
    const other = begin('POST', '/reach', await pki.issue(pki.operator, OPERATOR_URI));
    expect(await once(other, 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
    const [response] = (await once(loading.end('second\n'), 'response')) as [IncomingMessage];
    expect(await json(response)).toEqual({ rows: { lines: 2 } });
  },
  60_000,
);
