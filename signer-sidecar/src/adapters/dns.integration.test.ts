import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { dnsFailureIn } from '@quorum-operator/common/contracts/dns.ts';
import { expect, onTestFinished, test } from 'vitest';
import { checkDns, DnsWatch, dnsProblem } from './dns.ts';

/** A stand-in DNS server on loopback. It answers NXDOMAIN, or drops queries as a NetworkPolicy does. */
async function standIn(responds: boolean) {
  const socket = createSocket('udp4');
  const state = { answers: responds, queries: [] as string[] };
  socket.on('message', (query, from) => {
    state.queries.push(query.toString('latin1'));
    const reply = Buffer.from(query);
    reply.writeUInt16BE(0x8183, 2);
    if (state.answers) socket.send(reply, from.port, from.address);
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void socket.close());
  const server = `127.0.0.1:${socket.address().port}`;
  const resolvConf = `search a.svc.corp.test svc.corp.test corp.test\nnameserver ${server}\noptions ndots:5\n`;
  return { state, server, resolvConf };
}

test("queries a name in the pod's cluster domain and accepts any response", async () => {
  const { state, server, resolvConf } = await standIn(true);
  expect(await checkDns({ resolvConf })).toEqual({ reachable: true, servers: [server] });
  expect(state.queries[0]).toMatch(/kubernetes.default.svc.corp.test/s);
  expect(await dnsProblem({ resolvConf })).toBeUndefined();
});

test('sends no query outside a pod', async () => {
  const { state, server } = await standIn(true);
  expect(await checkDns({ resolvConf: `search corp.test\nnameserver ${server}\n` })).toBeUndefined();
  expect(state.queries).toEqual([]);
});

test('reports dropped queries, and the recovery', async () => {
  const { state, server, resolvConf } = await standIn(false);
  const options = { resolvConf, timeoutMs: 50 };
  const watch = new DnsWatch(options, 10);
  onTestFinished(() => watch.stop());
  expect(watch.status()).toEqual({});
  const problem = await dnsProblem(options);
  expect(problem).toContain(server);
  expect(dnsFailureIn(`DoorsAway: ${problem}`)).toBe(problem);
  await expect.poll(() => watch.status().dns?.reachable, { timeout: 20_000 }).toBe(false);
  state.answers = true;
  await expect.poll(() => watch.status().dns?.reachable, { timeout: 20_000 }).toBe(true);
});
