/**
 * A proxy that caches GoQuorum's large responses, which take seconds each and would lower the load on the gateway.
 * It runs in a worker thread. Beside the test's clients, it would respond so late that the gateway marks the node as down.
 * The thread posts its port, and stops caching at its first message.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { parentPort, workerData } from 'node:worker_threads';

const { nodeUrl } = workerData as { nodeUrl: string };
const headers = { 'content-type': 'application/json' };
const responses = new Map<string, Promise<Buffer>>();
let isEnabled = true;

const server = createServer(async (incoming, response) => {
  const body = await text(incoming).catch(() => '');
  const call = async (): Promise<Buffer> =>
    Buffer.from(await (await fetch(nodeUrl + incoming.url, { method: 'POST', headers, body })).arrayBuffer());
  const isReplayed = isEnabled && /eth_getLogs|debug_|"id":"€"/.test(body);
  if (isReplayed && !responses.has(body)) responses.set(body, call());
  response.end(await (isReplayed ? responses.get(body)! : call()).catch(() => ''));
});
server.keepAliveTimeout = 0;
server.listen(0, '127.0.0.1', () => parentPort!.postMessage((server.address() as AddressInfo).port));
parentPort!.once('message', () => {
  isEnabled = false;
});
