import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { localTessera } from './http-client.ts';
import { P2p } from './p2p.ts';
import { TesseraPeers } from './peers.ts';

const labels = { consortium: 'demo', organization: 'alpha', tessera: 'alpha-tessera' };
let tls: { cert: string; key: string };
let ca: string;
let peer: Server;
let own: Server;
let peers: { url: string }[] = [];

const port = (server: Server) => (server.address() as AddressInfo).port;
const listening = (server: Server, at = 0) =>
  new Promise<void>((resolve, reject) => server.once('error', reject).listen(at, '127.0.0.1', resolve));
const closed = (server: Server) => new Promise((resolve) => server.close(resolve));

beforeAll(async () => {
  const now = new Date();
  const alphaCa = await createCa({ commonName: 'alpha', now, days: 1 });
  const leaf = await issueCertificate({
    ca: alphaCa,
    now,
    days: 1,
    commonName: 'x',
    uris: [],
    dnsNames: ['localhost'],
    usages: ['server', 'client'],
  });
  tls = { cert: leaf.certificatePem, key: leaf.keyPem };
  peer = createServer({ ...tls, ca: alphaCa.certificatePem, requestCert: true }, (_, response) =>
    response.end("I'm up!"),
  );
  ca = alphaCa.certificatePem;
  own = createServer(tls, (_, response) =>
    response.end(JSON.stringify({ url: 'https://tessera.demo-alpha.svc:9000/', peers, keys: [] })),
  );
  await Promise.all([listening(peer, await freePort()), listening(own)]);
});

afterAll(async () => {
  await closed(own);
  await closed(peer);
});

test('reports a peer down after two failed polls and up again, once each', async () => {
  const at = port(peer);
  peers = [{ url: `https://localhost:${at}/` }, { url: 'https://tessera.demo-alpha.svc:9000' }, { url: 'no url' }];
  const events: string[] = [];
  const log = pino({}, { write: (line) => void events.push(JSON.parse(line).event) });
  const known = () => new P2p(localTessera(`https://127.0.0.1:${port(own)}`, () => tls)).knownParties();
  const watcher = new TesseraPeers({ known, tls: () => tls, log });
  expect(watcher.metrics(labels)).toBe('');
  await watcher.poll();
  const series =
    'quorum_tessera_peer_up{consortium="demo",organization="alpha",tessera="alpha-tessera",peer="localhost"}';
  expect(watcher.metrics(labels)).toContain(`# TYPE quorum_tessera_peer_up gauge\n${series} 1\n`);
  await closed(peer);
  await watcher.poll();
  expect(watcher.metrics(labels)).toContain(`${series} 1`);
  await watcher.poll();
  await watcher.poll();
  expect(watcher.metrics(labels)).toContain(`${series} 0`);
  await listening(peer, at);
  await watcher.poll();
  expect(watcher.metrics(labels)).toContain(`${series} 1`);
  expect(events).toEqual(['tessera_up', 'tessera_down', 'tessera_up']);
  peers = [];
  await watcher.poll();
  expect(watcher.metrics(labels)).toBe('');
});

test('lists a same-named Tessera in another namespace as a peer, but not the local one', async () => {
  const bravo = 'https://tessera.demo-bravo.svc:9000/';
  peers = [{ url: 'https://tessera.demo-alpha.svc:9000' }, { url: bravo }];
  const p2p = new P2p(localTessera(`https://127.0.0.1:${port(own)}`, () => tls));
  expect(await p2p.knownParties()).toEqual([bravo]);
});

test('reports peers by name, with the error for an untrusted or refusing peer', async () => {
  const now = new Date();
  const untrustedCa = await createCa({ commonName: 'stranger', now, days: 1 });
  const subject = {
    now,
    days: 1,
    commonName: 'x',
    uris: [],
    dnsNames: ['localhost'],
    usages: ['server', 'client'] as const,
  };
  const foreign = await issueCertificate({ ca: untrustedCa, ...subject });
  const closedToUs = createServer(
    { ...tls, ca: untrustedCa.certificatePem, requestCert: true, rejectUnauthorized: true },
    (_, response) => response.end(),
  );
  const impostor = createServer({ cert: foreign.certificatePem, key: foreign.keyPem }, (_, response) => response.end());
  await Promise.all([listening(closedToUs), listening(impostor)]);
  const named = [
    { name: 'bravo-tessera', url: `https://localhost:${port(peer)}/` },
    { name: 'charlie-tessera', url: `https://localhost:${port(closedToUs)}/` },
    { name: 'delta-tessera', url: `https://localhost:${port(impostor)}/` },
    { name: 'echo-tessera', url: 'https://localhost:1/' },
  ];
  const watcher = new TesseraPeers({
    known: async () => named,
    tls: () => tls,
    trustedCas: () => [ca],
    log: pino({ level: 'silent' }),
  });
  await watcher.poll();
  expect(watcher.status().map(({ name }) => name)).toEqual(['bravo-tessera']); // One failed poll does not yet mark the others as down.
  await watcher.poll();
  const [bravo, charlie, delta, echo] = watcher.status();
  expect(bravo).toMatchObject({ name: 'bravo-tessera', reachable: true, certificateExpiresAt: expect.any(String) });
  expect(charlie).toMatchObject({
    name: 'charlie-tessera',
    reachable: false,
    error: expect.stringMatching(/^(socket hang up|read ECONNRESET)$/),
  });
  expect(delta).toMatchObject({ reachable: false, error: expect.stringMatching(/certificate|signature/) });
  expect(echo).toMatchObject({ reachable: false, error: expect.stringContaining('ECONNREFUSED') });
  await Promise.all([closed(closedToUs), closed(impostor)]);
});

test('times out a peer whose response never ends', async () => {
  const dripping = createServer(tls, ({ socket, url }) => {
    socket.write(`HTTP/1.1 200 OK\r\n${url === '/upcheck' ? '' : '\r\n'}`);
    const drops = setInterval(() => socket.write('x: y\r\n'), 20);
    socket.on('error', () => undefined).on('close', () => clearInterval(drops));
  });
  await listening(dripping);
  const url = `https://localhost:${port(dripping)}/`;
  const log = pino({ level: 'silent' });
  const watcher = new TesseraPeers({ known: async () => [{ name: 'bravo-tessera', url }], tls: () => tls, log });
  const slowBody = localTessera(url, () => tls)('/partyinfo', { timeoutMs: 1_000 });
  await Promise.all([expect(slowBody).rejects.toThrow('in time'), watcher.poll(), watcher.poll()]);
  expect(watcher.status()).toMatchObject([{ reachable: false, error: 'the request timed out' }]);
  await closed(dripping);
});
