import { once } from 'node:events';
import { Agent } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { readResponse, sendRequest } from './http.ts';

const OK = 'HTTP/1.1 200 OK\r\n';

async function post(answer: (socket: Socket) => void, agent?: Agent): Promise<string> {
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => answer(socket)));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  return readResponse(await sendRequest(url, { method: 'POST', body: '{}', agent, idleTimeoutMs: 500 }), 10);
}

test.each<[string, (socket: Socket) => void, object]>([
  ['closes the connection', (socket) => socket.destroy(), { code: 'ECONNRESET' }],
  ['does not respond', () => {}, { code: 'ETIMEDOUT' }],
  ['cuts off the body', (socket) => socket.end(`${OK}content-length: 5\r\n\r\n{`), { code: 'ECONNRESET' }],
  ['stalls in the body', (socket) => socket.write(`${OK}content-length: 5\r\n\r\n{`), { code: 'ETIMEDOUT' }],
  [
    'sends a malformed body',
    (socket) => socket.end(`${OK}transfer-encoding: chunked\r\n\r\nxyz`),
    { code: 'HPE_INVALID_CHUNK_SIZE' },
  ],
  ['exceeds the size limit', (socket) => socket.write(`${OK}\r\n12345678901`), { code: 'EMSGSIZE' }],
])('the request may have been executed if the server %s', async (_, answer, expected) => {
  await expect(post(answer)).rejects.toMatchObject({ name: 'ConnectionLostError', ...expected });
});

test("throws the agent's own error if the request got no connection", async () => {
  const refused = new Error('no route');
  const agent = new Agent();
  agent.createConnection = (_, done) => void done?.(refused, undefined as never);
  await expect(post(() => {}, agent)).rejects.toBe(refused);
});
