/** Staff and applications outside the cluster use a signer through real Traefik, set up with examples/exposure. */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Ca, createCa } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { canProvide, hasGo } from '@quorum-operator/common/test/programs/tools.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { RECEIVER } from '@quorum-operator/tools/demo/commands.ts';
import { createIssuer, createLoginKey, type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { getCreateAddress, toBeHex } from 'ethers';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { ExposedSigner, example, NAMESPACE, NODE, SIGNER } from '../src/scenario/exposed-signer.ts';
import { liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import { OFFICE, Office } from '../src/scenario/office.ts';
import { Application } from '../src/scenario/office-application.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { hasGoQuorum, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { assignBalancer, startTraefik } from '../src/scenario/traefik.ts';

const [HOST, NODE_HOST, UNROUTED_HOST] = ['signer.example.com', 'node.example.com', 'typo.example.com'];
const SIGNER_URL = `https://${HOST}`;
const PASSWORD = 'correct horse battery staple';
const [SERVER, ...GUESSERS] = OFFICE.servers;
const ROLES = { adele: 'deployer', paula: 'payer', anna: 'approver' } as const;
const SOON = { timeout: 180_000, interval: 1_000 };

const MODES = [
  { mode: 'TLS passthrough', route: 'traefik-passthrough.yaml', reencrypts: false, guesser: GUESSERS[0] },
  { mode: 'a re-encrypting Ingress', route: 'traefik-ingress.yaml', reencrypts: true, guesser: GUESSERS[1] },
  { mode: 'a re-encrypting Gateway', route: 'gateway-api.yaml', reencrypts: true, guesser: GUESSERS[2] },
];

const stack = new AsyncDisposableStack();
let cluster: Cluster;
let network: ExposedSigner;
let office: Office;
let issuer: Issuer;
/** Among the workstation's system CAs. */
let companyCa: Ca;
/** The CA of the certificate that clients see in the current mode, and the plugin's options for it. */
let trust: { ca: string; flags: string[] };
let token: string;
let enrolled: Promise<void> | undefined;

const jwtOf = (user: string): Promise<string> =>
  issuer.token(user, user === 'adele' ? `${USER_SCOPE} signer:admin audit:read` : USER_SCOPE, 3_600, [
    ROLES[user as keyof typeof ROLES] ?? 'guest',
  ]);
const access = (user: string): string[] => ['--url', SIGNER_URL, ...trust.flags, '--token-file', `${user}.jwt`];
const transfer = (amount: string, wait = 60): object => ({
  token,
  receiver: RECEIVER,
  amount,
  wait,
  reference: crypto.randomUUID(),
});
const payment = (amount: string): string[] => [
  ...['pay', amount, RECEIVER, '--token', token, '--units', 'base'],
  ...['--reference', crypto.randomUUID(), '--wait', '60', '--password-file', 'password'],
];

/** Runs the plugin on the workstation, checks its exit code, and returns its JSON. */
async function plugin(user: string, args: string[], exit = 0) {
  const { code, stdout, stderr } = await office.quorum(...args, ...access(user), '-o', 'json');
  expect(code, stdout + stderr).toBe(exit);
  return JSON.parse(stdout);
}

async function application(
  user: string,
  from: string = SERVER,
  more: Record<string, string> = {},
): Promise<Application> {
  const headers = { authorization: `Bearer ${await jwtOf(user)}`, ...more };
  return new Application(office, { from, url: SIGNER_URL, ca: trust.ca, headers });
}

async function loggedIn(user: string): Promise<Application> {
  const opened = await (await application(user)).send('/v1/sessions', { password: PASSWORD });
  expect(opened.status, opened.body.title).toBe(201);
  return application(user, SERVER, { 'quorum-session': opened.body.secret });
}

async function received(): Promise<number> {
  const balanceOf = { to: token, data: `0x70a08231${toBeHex(RECEIVER, 32).slice(2)}` };
  return Number((await (await application('paula')).call('eth_call', balanceOf, 'latest')).body.result);
}

async function untilStatus(status: number): Promise<void> {
  const client = await application('paula');
  await vi.waitFor(async () => expect(await client.call('eth_chainId')).toMatchObject({ status }), SOON);
}

/** Enrols the users from the workstation, and deploys the token. */
async function enrol(): Promise<void> {
  await office.write('pin', atob(await network.field('secret/signer-pin', '.data.account-pin')));
  await plugin('adele', ['signer', 'init', '--pin-file', 'pin', '--new-password-file', 'password']);
  for (const user of ['paula', 'anna']) {
    await plugin('adele', ['signer', 'invite', user, '--code-file', 'code', '--password-file', 'password']);
    await plugin(user, ['signer', 'enrol', '--code-file', 'code', '--new-password-file', 'password']);
  }
  const from = await network.field(SIGNER, '.status.accounts[0].address');
  const adele = await loggedIn('adele');
  const { body } = await adele.call('eth_sendTransaction', { from, data: tokenCreation(from, 10n ** 9n) });
  expect(body.error).toBeUndefined();
  await vi.waitFor(async () => expect(await received()).toBe(0), SOON);
}

const canRun = runsSlowScenarios() && isLocal() && hasGoQuorum() && (await canProvide('traefik')) && (await hasGo());

describe.skipIf(!canRun)(
  'clients outside the cluster, with Traefik and real GoQuorum (GOQUORUM_BIN; QUORUM_NIGHTLY=1, or its file is named)',
  { timeout: 600_000 },
  () => {
    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      stack.defer(() => removeNetworks(cluster));
      network = new ExposedSigner(cluster);
      issuer = await createIssuer('starter', 'alpha', await createLoginKey());
      companyCa = await createCa({ commonName: 'company', now: new Date(), days: 365 });
      office = await Office.open(stack, cluster, [HOST, NODE_HOST, UNROUTED_HOST]);
      await Promise.all([startTraefik(stack, cluster, OFFICE.balancer), network.start(issuer)]);
      await network.issue('signer-public-tls', HOST, companyCa);
      await office.write('system-cas', companyCa.certificatePem);
      await office.write('password', PASSWORD);
      token = getCreateAddress({ from: await network.field(SIGNER, '.status.accounts[0].address'), nonce: 0 });
      const approval = { above: '500', count: 1, roles: ['approver'] };
      await network.patch(SIGNER, {
        policies: [
          { name: 'deployments', roles: ['deployer'], contractCreation: true },
          { name: 'payments', roles: ['payer'], tokens: [{ address: token, approval }] },
        ],
      });
    });
    afterAll(() => stack.disposeAsync());

    describe.each(MODES)('through $mode', ({ route, reencrypts, guesser }) => {
      let started: string;

      beforeAll(async () => {
        started = new Date().toISOString();
        await network.expose(reencrypts ? 'reencrypt.patch.yaml' : 'passthrough.patch.yaml');
        await network.kubectl('apply', '-f', example(route));
        const ca = await network.field('configmap/organization-ca', '.data.ca\\.crt');
        await office.write('ca.crt', ca);
        trust = reencrypts ? { ca: companyCa.certificatePem, flags: [] } : { ca, flags: ['--ca-file', 'ca.crt'] };
        for (const user of Object.keys(ROLES)) await office.write(`${user}.jwt`, await jwtOf(user));
        await untilStatus(200);
        enrolled ??= enrol();
        await enrolled;
      });
      afterAll(async () => {
        await network.kubectl('delete', '--ignore-not-found', '-f', example(route));
        // The next mode must not pass on this route.
        const client = await application('paula');
        const isRouted = (): Promise<boolean> => client.call('eth_chainId').then(Boolean, () => false);
        await vi.waitFor(async () => expect(await isRouted()).toBe(false), SOON);
      });

      test('one user pays at the URL of the status, and a second user approves', async () => {
        expect(await network.field(SIGNER, '.status.externalUrl')).toBe(SIGNER_URL);
        const before = await received();
        expect(await plugin('paula', payment('5'))).toMatchObject({ state: 'mined' });
        const { id } = await plugin('paula', payment('600'), 3);
        expect(await plugin('anna', ['approvals'])).toMatchObject({ approvals: [{ id }] });
        const approve = ['approvals', 'approve', id, '--yes', '--wait', '60', '--password-file', 'password'];
        expect(await plugin('anna', approve)).toMatchObject({ state: 'mined' });
        expect(await received()).toBe(before + 605);
      });

      test("the plugin's proxy pays and subscribes", async () => {
        await office.withProxy([...access('paula'), '--password-file', 'password'], async (url) => {
          const tool = new Application(office, { from: '127.0.0.1', url });
          using subscription = await tool.subscribe(url.replace('http', 'ws'));
          const paid = await tool.send(`${url}/v1/transfers`, transfer('1'));
          expect(paid.body).toMatchObject({ state: 'mined' });
          expect((await tool.send(paid.location!)).body).toMatchObject({ hash: paid.body.hash });
          await expect.poll(() => subscription.blocks.length, SOON).toBeGreaterThan(0);
        });
      });

      test('an application subscribes with a ticket, pays, and follows Location', async () => {
        const paula = await loggedIn('paula');
        const { body: ticket } = await paula.send('/v1/websocket-tickets', 'empty');
        expect(new URL(ticket.url).origin).toBe(`wss://${HOST}`);
        using subscription = await paula.subscribe(ticket.url);
        await expect.poll(() => subscription.blocks.length, SOON).toBeGreaterThan(0);
        // The audit log must not believe this header.
        const paid = await paula.send('/v1/transfers', transfer('1'), { 'x-forwarded-for': guesser });
        expect(paid.body).toMatchObject({ state: 'mined' });
        expect(new URL(paid.location!, SIGNER_URL).origin).toBe(SIGNER_URL);
        expect(await paula.send(paid.location!)).toMatchObject({ status: 200, body: { hash: paid.body.hash } });
        await expect.poll(() => subscription.blocks, SOON).toContain(paid.body.blockNumber);
      });

      test('renews the certificate under load, without a failed request, a missed block or a restart', async () => {
        const paula = await loggedIn('paula');
        const serial = async (): Promise<string | undefined> =>
          reencrypts ? network.backendSerial() : (await paula.call('eth_chainId')).serial;
        const before = { serial: await serial(), pod: await network.pod(), received: await received() };
        using subscription = await paula.subscribe((await paula.send('/v1/websocket-tickets', 'empty')).body.url);
        const failures: unknown[] = [];
        let [sent, running] = [0, true];
        const load = Array.from({ length: 4 }, async () => {
          while (running) {
            const reply = await paula.send('/v1/transfers', transfer('1', 0)).catch((error: Error) => error);
            if (reply instanceof Error || reply.status >= 300) failures.push(reply);
            sent += 1;
            await sleep(200); // At most 20 transfers per second.
          }
        });
        const progress = async (): Promise<void> => {
          const [transfers, blocks] = [sent, subscription.blocks.length];
          await expect.poll(() => sent > transfers + 20 && subscription.blocks.length > blocks, SOON).toBe(true);
        };
        try {
          await progress();
          await network.kubectl('annotate', SIGNER, '--overwrite', `quorum-operator.io/renew-certificates=${route}`);
          await expect.poll(serial, SOON).not.toBe(before.serial);
          await progress();
        } finally {
          running = false;
          await Promise.all(load);
        }
        expect(failures).toEqual([]);
        await expect.poll(received, SOON).toBe(before.received + sent);
        const { blocks } = subscription;
        expect(blocks).toEqual(blocks.map((_, index) => blocks[0]! + index));
        expect(await network.pod()).toEqual(before.pod);
        console.log(`${sent} transfers were mined across the renewal`);
      });

      test('refuses an unlisted source that has a valid token and claims a listed address', async () => {
        const client = await application('paula', OFFICE.unlisted, { 'x-forwarded-for': SERVER });
        const refusal = await client.send('/v1/accounts').catch((error: Error) => error);
        expect(refusal).toMatchObject(
          reencrypts ? { status: 403, body: { reason: 'source_denied' } } : { code: 'ECONNRESET' },
        );
      });

      test('a listed source reaches neither the ops port, nor the gateway without the proxy', async () => {
        const { address } = await network.pod();
        const ports = [8443, 8445, 8447, 9443];
        const reached = await Promise.all(ports.map((port) => office.outside.reach(SERVER, address, port)));
        expect(reached).toEqual(ports.map(() => ({ connected: false, error: 'timeout' })));
        expect(await network.field('service/signer-rpc-external', '.spec.ports[*].port')).toBe('443');
        expect(await (await application('adele')).send('/metrics')).toMatchObject({ status: 404 });
      });

      test("one address's wrong passwords block that address, and no other", async () => {
        const logIn = async (user: string, from: string, password: string): Promise<string | number> => {
          const { status, body } = await (await application(user, from)).send('/v1/sessions', { password });
          return body.reason ?? status;
        };
        // Each guess has its own user, so that only the address is counted.
        let guesses = 0;
        const guess = (): Promise<string | number> => logIn(`${guesser}-${++guesses}`, guesser, 'not the password');
        await expect.poll(guess, { timeout: 400_000, interval: 1 }).not.toBe('wrong_password');
        expect(guesses).toBeGreaterThan(100);
        expect(await Promise.all([guesser, SERVER].map((from) => logIn('paula', from, PASSWORD)))).toEqual([
          'too_many_passwords',
          201,
        ]);
      });

      test("the audit log has the clients' addresses, and not the proxy's", async () => {
        const file = `${route}.jsonl`;
        await expect.poll(() => plugin('adele', ['audit', 'export', file]), SOON).toBeDefined();
        const lines = (await readFile(office.path(file), 'utf8')).trim().split('\n');
        const entries = lines.map((line) => JSON.parse(line).entry).filter((entry) => entry?.time > started);
        const addressesOf = (user: string): Set<string> =>
          new Set(
            entries.filter(({ who }) => who.subject === user).flatMap(({ clientAddress }) => clientAddress ?? []),
          );
        expect(['paula', 'anna', `${guesser}-1`].map(addressesOf)).toEqual([
          new Set([OFFICE.workstation, SERVER]),
          new Set([OFFICE.workstation]),
          new Set([guesser]),
        ]);
      });

      test('the firewall control passes, and lists the host, the clients and the proxy', async () => {
        const passing = ['host.rpc-firewall', 'client.tls'].map((id) => ({ id, verdict: 'Pass' as const }));
        await vi.waitFor(async () => {
          const report = await liveReport(cluster, 'starter');
          expect(unmetRows(report, passing)).toEqual([]);
          const listed = JSON.stringify(report!.controls.find(({ id }) => id === 'host.rpc-firewall'));
          for (const value of [HOST, OFFICE.range, 'traefik']) expect(listed).toContain(value);
        }, SOON);
      });

      test('the plugin points to --url for a host that the proxy has no route for', async () => {
        const result = await office.quorum('approvals', ...access('anna'), '--url', `https://${UNROUTED_HOST}`);
        expect(result).toMatchObject({ code: 1, stderr: expect.stringMatching(/host of --url/) });
      });
    });

    test("pay reports Traefik's own 504 as an unknown outcome, and its repetition pays once", async () => {
      const timeout = (responseHeaderTimeout: string): Promise<void> =>
        network.patch('serverstransport/signer', { forwardingTimeouts: { responseHeaderTimeout } });
      await network.kubectl('apply', '-f', example('traefik-ingress.yaml'));
      await untilStatus(200);
      const before = await received();
      const command = [...payment('7'), '--idempotency-key', 'timed-out'];
      await timeout('1ms');
      await untilStatus(504);
      expect(await plugin('paula', command, 5)).toMatchObject({
        state: 'unknown',
        title: expect.stringContaining('504'),
      });
      await timeout('0s');
      await untilStatus(200);
      expect(await plugin('paula', command)).toMatchObject({ state: 'mined' });
      expect(await received()).toBe(before + 7);
    });

    test("a node's LoadBalancer serves and reloads the user's certificate, for listed sources only", async () => {
      const first = await network.issue('node-public-tls', NODE_HOST, companyCa);
      const exposure = { type: 'LoadBalancer', hosts: [NODE_HOST], port: 4443, sourceRanges: [OFFICE.range] };
      await network.patch(NODE, { rpc: { exposure: { ...exposure, tlsSecretRef: { name: 'node-public-tls' } } } });
      await assignBalancer(cluster, NAMESPACE, 'validator-rpc-external', OFFICE.balancer);
      await network.waitFor('Exposed', NODE);
      const url = await network.field(NODE, '.status.externalUrl');
      const headers = { authorization: `Bearer ${await jwtOf('paula')}` };
      const client = new Application(office, { from: SERVER, url, ca: companyCa.certificatePem, headers });
      await expect.poll(() => client.call('eth_chainId'), SOON).toMatchObject({ status: 200, serial: first });
      const pod = await network.pod();
      const reaches = async (from: string, host: string, port: number): Promise<boolean> =>
        (await office.outside.reach(from, host, port)).connected;
      expect(await reaches(OFFICE.unlisted, OFFICE.balancer, 4443)).toBe(false);
      expect(await reaches(OFFICE.unlisted, pod.address, 8444)).toBe(false);
      expect(await reaches(SERVER, pod.address, 8444)).toBe(true);
      expect(await reaches(SERVER, pod.address, 9443)).toBe(false);

      const second = await network.issue('node-public-tls', NODE_HOST, companyCa);
      await expect.poll(() => client.call('eth_chainId'), SOON).toMatchObject({ status: 200, serial: second });
      expect(await network.pod()).toEqual(pod);
    });

    test('the signer keeps its URL when it moves to three pods of its own', async () => {
      const before = await received();
      await network.patch(SIGNER, { placement: 'Deployment', replicas: 3 });
      await expect.poll(() => network.field(SIGNER, '.status.readyReplicas'), SOON).toBe('3');
      const slices = ['get', 'endpointslices', '-l', 'kubernetes.io/service-name=signer-rpc-external'];
      const backends = async (): Promise<string[]> =>
        (await network.kubectl(...slices, '-o', 'jsonpath={..targetRef.name}')).split(' ');
      await expect.poll(backends, SOON).toEqual(Array(3).fill(expect.stringMatching(/^signer-/)));
      await network.waitFor('Exposed', SIGNER);
      await network.waitFor('Ready', NODE, SIGNER);
      await expect.poll(received, SOON).toBe(before);
      for (let count = 0; count < 6; count++)
        expect(await plugin('paula', payment('1'))).toMatchObject({ state: 'mined' });
      expect(await received()).toBe(before + 6);
    });

    test("the signer's NodePort serves listed sources only, and closes with the exposure", async () => {
      await network.patch(SIGNER, { rpc: { exposure: { type: 'NodePort', proxy: null } } });
      await network.waitFor('Exposed', SIGNER);
      const port = Number(new URL(await network.field(SIGNER, '.status.externalUrl')).port);
      const kubeNode = await network.field('pod/validator-0', '.status.hostIP');
      const tls = { name: HOST, ca: await network.field('configmap/organization-ca', '.data.ca\\.crt') };
      const request = (from: string) => office.outside.upcheck(from, kubeNode, port, tls);
      await expect.poll(() => request(SERVER), SOON).toHaveProperty('status');
      expect(await request(OFFICE.unlisted)).toEqual({ error: 'timeout' });
      await network.patch(SIGNER, { rpc: { exposure: null } });
      await expect.poll(() => request(SERVER), SOON).toEqual({ error: 'ECONNREFUSED' });
    });

    test('the firewall control fails for a range that allows everyone', async () => {
      await network.patch(NODE, { rpc: { exposure: { sourceRanges: ['0.0.0.0/0'] } } });
      const failing = [
        { id: 'host.rpc-firewall', name: 'validator', verdict: 'Fail', reason: /every address/ },
      ] as const;
      await expect.poll(async () => unmetRows(await liveReport(cluster, 'starter'), failing), SOON).toEqual([]);
    });
  },
);
