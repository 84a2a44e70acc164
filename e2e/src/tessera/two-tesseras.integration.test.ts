/** TESSERA_BIN names real Tessera's start script. */
import { mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MAX_KEYS } from '@quorum-operator/common/api/tessera-node.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { GeneratedTessera } from './generated-tessera.ts';

const binary = process.env.TESSERA_BIN;
const standIn = [process.execPath, join(import.meta.dirname, '../../fixtures/tessera/main.ts')];
const payload = Buffer.from('for bravo alone').toString('base64');
/** Allows for a slow JVM start. */
const pollOptions = { timeout: 120_000, interval: 250 };

describe.each<[string, readonly string[] | undefined]>([
  ['the stand-in for Tessera', standIn],
  ['real Tessera (TESSERA_BIN)', binary === undefined ? undefined : [binary]],
])('%s with the generated configuration', (_, command) => {
  describe.skipIf(command === undefined)('as two processes', () => {
    let tesseras: GeneratedTessera[] = [];
    let alpha: GeneratedTessera;
    let bravo: GeneratedTessera;

    const up = async (tessera: GeneratedTessera) => {
      tessera.start();
      await vi.waitFor(async () => {
        if (!(await tessera.thirdParty.up())) throw new Error(`it is not up: ${tessera.output.slice(-4_000)}`);
      }, pollOptions);
    };
    const introduced = async (tessera: GeneratedTessera, to: GeneratedTessera) => {
      const introductions = tessera.introductions([to]);
      await expect.poll(() => introductions.ensure(true), pollOptions).toBe(true);
    };
    const kept = async (tessera: GeneratedTessera, hash: string) => {
      const { status, text } = await tessera.asNode()(`/transaction/${encodeURIComponent(hash)}`);
      return status === 200 ? (JSON.parse(text) as { payload: string }).payload : status;
    };

    beforeAll(async () => {
      tesseras = await GeneratedTessera.prepare(['alpha', 'bravo'], command ?? []);
      [alpha, bravo] = tesseras as [GeneratedTessera, GeneratedTessera];
      for (const tessera of tesseras) await up(tessera);
    }, 300_000);
    afterAll(() => Promise.all(tesseras.map((tessera) => tessera.remove())));

    test("the Tessera sidecar's clients see the keys and a reachable, writable database", async () => {
      expect((await alpha.thirdParty.facts()).publicKeys).toEqual([alpha.publicKey]);
      expect(await alpha.p2p.database(alpha.publicKey)).toEqual({ state: 'reachable' });
      expect(await alpha.thirdParty.testWrite()).toBeUndefined();
    });

    test("delivers a payload over mutual TLS, and keeps it across the recipient's restart", async () => {
      await introduced(alpha, bravo);
      const body = JSON.stringify({ payload, from: alpha.publicKey, to: [bravo.publicKey] });
      const { status, text } = await alpha.asNode()('/send', { body });
      expect(status, text).toBe(201);
      const { key } = JSON.parse(text) as { key: string };
      expect(await kept(bravo, key)).toBe(payload);
      await bravo.stop();
      await up(bravo);
      expect(await kept(bravo, key)).toBe(payload);
    }, 300_000);

    test('a payload with a privacyFlag reaches a peer that the sidecar has introduced', async () => {
      // The peer's own announcement would replace the introduction within seconds.
      const keys = [{ key: bravo.publicKey, url: (await bravo.p2p.partyInfo())!.url }];
      const versions = JSON.parse((await bravo.asNode()('/version/api')).text) as string[];
      for (const privacyFlag of [1, 2, 3]) {
        await alpha.p2p.introduce({ url: keys[0]!.url, peers: [], keys }, versions);
        const to = [bravo.publicKey];
        const more = { 1: {}, 2: { mandatoryRecipients: to }, 3: { execHash: payload } }[privacyFlag];
        const body = JSON.stringify({ payload, from: alpha.publicKey, to, privacyFlag, ...more });
        const headers = { 'content-type': 'application/vnd.tessera-4.0+json' };
        const { status, text } = await alpha.asNode()('/send', { body, headers });
        expect(status, text).toBe(201);
      }
    });

    test("restarts after SIGKILL with a socket that the pod's group can use", async () => {
      await alpha.stop('SIGKILL');
      await up(alpha);
      expect(statSync(alpha.socket).mode & 0o777).toBe(0o770);
    }, 300_000);

    test('answers 404 and stores payloads only with its own database, or after that is abandoned', async () => {
      const { identityCheck, folder } = alpha;
      const [data, saved] = [join(folder, 'data'), join(folder, 'saved')];
      const expectDatabase = (id?: string) =>
        writeFileSync(join(folder, 'database.json'), JSON.stringify({ id, create: !id, closed: false }));
      const unknown = Buffer.alloc(64, 1).toString('base64');
      const body = JSON.stringify({ payload, from: alpha.publicKey, to: [] });
      const { key } = JSON.parse((await alpha.asNode()('/send', { body })).text) as { key: string };
      await identityCheck.poll();
      const { id } = identityCheck.identity as { id: string };
      expectDatabase(id);
      expect([await kept(alpha, key), await kept(alpha, unknown)]).toEqual([payload, 404]);

      await alpha.stop();
      renameSync(data, saved);
      mkdirSync(data);
      await up(alpha);
      // The relay has not noticed the change, as when a Postgres server is replaced under a running Tessera.
      expect(identityCheck.mayServe).toBe(true);
      expect(await kept(alpha, key)).toBe(503);
      expect((await alpha.asNode()('/send', { body })).status).toBe(503);
      await identityCheck.poll();
      expect([identityCheck.identity, identityCheck.mayServe]).toEqual([{ state: 'foreign' }, false]);

      expectDatabase();
      await identityCheck.poll();
      expect(identityCheck.identity).toEqual({ state: 'serving', id: expect.not.stringContaining(id) });
      expect(await kept(alpha, key)).toBe(404);

      await alpha.stop();
      rmSync(data, { recursive: true });
      renameSync(saved, data);
      await up(alpha);
      expect(await kept(alpha, unknown)).toBe(503);
      expectDatabase(id);
      expect([await kept(alpha, key), await kept(alpha, unknown)]).toEqual([payload, 404]);
    }, 300_000);

    test("accepts a node's certificate at Q2T but not at P2P", async () => {
      expect((await alpha.asNode('q2t')('/upcheck')).status).toBe(200);
      // Java sends a TLS alert. The stand-in closes the connection.
      const code = expect.stringMatching(/^(ERR_SSL_.*ALERT_.*|ECONNRESET)$/);
      await expect(alpha.asNode('p2p')('/upcheck')).rejects.toMatchObject({ code });
    });
  });

  describe.skipIf(command === undefined)(`with ${MAX_KEYS} keys each, 120 ms apart`, () => {
    const TIMED_OUT = /Failed to connect to node \S+, due to .*timed out/;

    async function startPair(defaultInterval: boolean): Promise<GeneratedTessera[]> {
      const options = { keys: MAX_KEYS, roundTripMs: 120, defaultInterval };
      const tesseras = await GeneratedTessera.prepare(['alpha', 'bravo'], command ?? [], options);
      onTestFinished(async () => void (await Promise.all(tesseras.map((tessera) => tessera.remove()))));
      for (const tessera of tesseras) tessera.start();
      return tesseras;
    }

    test("each learns all of the other's keys, and no announcement times out", async () => {
      const tesseras = await startPair(false);
      const known = () => Promise.all(tesseras.map(async ({ p2p }) => (await p2p.partyInfo())?.keys.length));
      await expect.poll(known, pollOptions).toEqual([2 * MAX_KEYS, 2 * MAX_KEYS]);
      for (const { output } of tesseras) expect(output).not.toMatch(TIMED_OUT);
    }, 300_000);

    test("announcements time out with Tessera's default interval", async () => {
      const tesseras = await startPair(true);
      for (const tessera of tesseras) await expect.poll(() => tessera.output, pollOptions).toMatch(TIMED_OUT);
    }, 300_000);
  });
});
