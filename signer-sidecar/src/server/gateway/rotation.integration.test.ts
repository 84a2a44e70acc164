import { renameSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type TLSSocket } from 'node:tls';
import { type Ca, createCa } from '@quorum-operator/common/formats/x509.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  makeIssuer,
  nodeUri,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
} from '../../../test/gateway/gateway-fixture.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

let pki: TestPki;
let chain: TestChain;
let gateway: RunningGateway;
let bearer: string;
let fresh: Ca;

beforeAll(async () => {
  [pki, chain] = await Promise.all([TestPki.create(), TestChain.start('istanbul')]);
  const issuer = await makeIssuer();
  bearer = await issuer.token('alice', 'rpc://eth_*');
  fresh = await createCa({ commonName: 'organization', unit: 'since now', now: new Date(), days: 2 });
  const config = testConfig(pki, { issuers: issuer.config, upstream: { http: chain.url } });
  gateway = await startGateway(config, pino({ level: 'silent' }), { tlsPollMs: 200 });
});

afterAll(async () => {
  await gateway?.stop();
  await chain?.stop();
  pki?.remove();
});

/** Replaces a file atomically, as kubelet does for a mounted Secret. */
function put(name: string, text: string): void {
  writeFileSync(pki.file(`${name}.new`), text);
  renameSync(pki.file(`${name}.new`), pki.file(name));
}

async function putLeaf(issuingCa: Ca): Promise<void> {
  const { certificatePem, keyPem } = await pki.issue(issuingCa, nodeUri('node'));
  put('tls.key', keyPem);
  put('tls.crt', certificatePem);
}

/** Returns the serial number of the certificate on a new connection, or undefined if `ca` did not issue it. */
function servedSerial(ca: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket: TLSSocket = connect(
      { host: '127.0.0.1', port: gateway.ports.door, servername: 'localhost', ca },
      () => {
        resolve(socket.getPeerCertificate().serialNumber);
        socket.destroy();
      },
    );
    socket.on('error', () => resolve(undefined));
  });
}

/** A client that sends requests continuously over one keep-alive connection. */
class BusyClient {
  readonly agent: Agent;
  readonly failures: string[] = [];
  readonly sockets = new Set<unknown>();
  responses = 0;
  readonly #done: Promise<void>;
  #stopped = false;

  constructor() {
    this.agent = new Agent({ keepAlive: true, maxSockets: 1 });
    this.#done = this.#run();
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      try {
        const reply = await post(gateway.ports.door, pki, rpc('eth_blockNumber'), { token: bearer, agent: this.agent });
        if (reply.status !== 200 || reply.body.result === undefined) this.failures.push(reply.text);
        for (const sockets of Object.values(this.agent.freeSockets))
          for (const socket of sockets ?? []) this.sockets.add(socket);
        this.responses += 1;
      } catch (error) {
        this.failures.push(String(error));
      }
      await sleep(5);
    }
  }

  /** Waits for `count` more responses, so that the next step happens under load. */
  async more(count = 10): Promise<void> {
    const goal = this.responses + count;
    await until(() => this.responses >= goal);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#done;
    this.agent.destroy();
  }
}

describe('rotation under a busy keep-alive client', () => {
  test('replaces the certificate three times without a failed request or a reconnect', async () => {
    const client = new BusyClient();
    await client.more();
    for (let i = 0; i < 3; i += 1) {
      const before = await servedSerial(pki.organization.certificatePem);
      await putLeaf(pki.organization);
      await until(async () => (await servedSerial(pki.organization.certificatePem)) !== before);
      expect(await servedSerial(pki.organization.certificatePem)).toBeDefined();
      await client.more();
    }
    await client.stop();
    expect(client.failures).toEqual([]);
    expect(client.responses).toBeGreaterThan(40);
    expect(client.sockets.size).toBe(1);
  });

  test('replaces the CA through an overlap without a failed request', async () => {
    const old = pki.organization;
    const both = `${fresh.certificatePem}${old.certificatePem}`;
    const [oldCaller, newCaller] = await Promise.all(
      [old, fresh].map((issuingCa) => pki.issue(issuingCa, nodeUri('node'))),
    );
    // Whether the gateway accepts a client certificate. A 403 still means that it was authenticated.
    const known = async (client: typeof oldCaller, ca: string) => {
      const trusting = Object.assign(Object.create(pki), { organization: { certificatePem: ca } }) as TestPki;
      const reply = await post(gateway.ports.door, trusting, rpc('eth_blockNumber'), { client: client! });
      return reply.status !== 401;
    };
    const client = new BusyClient();
    await client.more();
    expect(await known(oldCaller, old.certificatePem)).toBe(true);
    expect(await known(newCaller, old.certificatePem)).toBe(false);

    put('organization-ca.crt', both);
    await until(() => known(newCaller, old.certificatePem));
    expect(await known(oldCaller, both)).toBe(true);
    await client.more();

    await putLeaf(fresh);
    await until(async () => (await servedSerial(fresh.certificatePem)) !== undefined);
    expect(await known(oldCaller, both)).toBe(true);
    expect(await known(newCaller, both)).toBe(true);
    await client.more();

    put('organization-ca.crt', fresh.certificatePem);
    await until(async () => !(await known(oldCaller, both)));
    expect(await known(newCaller, fresh.certificatePem)).toBe(true);
    await client.more();
    await client.stop();
    expect(client.failures).toEqual([]);
    expect(client.sockets.size).toBe(1);
  });
});
