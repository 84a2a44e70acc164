import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { commands } from '@quorum-operator/cli/commands.ts';
import { report } from '@quorum-operator/cli/test/checklist/testing.ts';
import { PAYEE, startTreasury, type Treasury } from '@quorum-operator/cli/test/payments/treasury.ts';
import { gatewayPod } from '@quorum-operator/cli/test/route/organization.ts';
import { StandInNode } from '@quorum-operator/cli/test/route/stand-in-node.ts';
import { startStandInKubelet } from '@quorum-operator/cli/test/stand-in-kubelet.ts';
import { objectFiles, storeBackup } from '@quorum-operator/cli/test/stored-backup.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { unlockedKeyFile } from '@quorum-operator/common/test/key-file-fixture.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { generateTesseraKey } from '@quorum-operator/operator/domain/tessera/keys.ts';
import { testConsortium, testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { findHelm } from '@quorum-operator/tools/chart/helm.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type ChartServer, namespaceOf, startChartServer } from './chart-server.ts';
import { BACKUP } from './referring-resources.ts';

const namespace = 'demo-alpha';
const ROLES = ['editor', 'auditor'] as const;
type Role = (typeof ROLES)[number];
const DENIED = /kubectl create (cluster)?role|forbidden/i;

/** Presents the Service's certificate and forwards to a real gateway. Ledger queries get a stand-in response. */
const gateway = createServer((incoming, response) => {
  const { url: path, method, headers } = incoming;
  if (path!.startsWith('/v1/ledger/'))
    return void response.setHeader('content-type', 'application/json').end('{"items":[],"from":"gateway"}');
  const target = {
    host: '127.0.0.1',
    port: treasury.port,
    servername: 'localhost',
    ca: treasury.pki.organization.certificatePem,
  };
  const outgoing = request({ ...target, path, method, headers: { ...headers, host: 'localhost' } }, (reply) =>
    reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
  );
  incoming.pipe(outgoing).on('error', () => response.destroy());
});
const stack = new AsyncDisposableStack();
let treasury: Treasury;
const kubeconfigs = new Map<Role, string>();
let server: ChartServer;
let client: KubeClient;
let relays: StandInNode;
let kubelet: Server;

/** `@NAME` stands for the namespace and the JWT of a signer user. */
function commandLine(role: Role, command: string): string[] {
  const line = command
    .replace(/@(\w+)/, `-n ${namespace} --token-file USERS/$1.jwt`)
    .replaceAll(/USERS\/(\S+)/g, (_, name) => treasury.pki.file(name))
    .replaceAll('FOLDER', server.folder)
    .replace('ERC20', treasury.token)
    .replace('ROLE', role);
  return [join(repository, 'cli/bin/kubectl-quorum.mjs'), ...line.split(' '), '--kubeconfig', kubeconfigs.get(role)!];
}

async function plugin(role: Role, command: string): Promise<string> {
  const { stdout, stderr } = await run(process.execPath, commandLine(role, command), { allowFailure: true });
  return stdout + stderr;
}

/** Creates an organization with a ready gateway pod. The kubelets are stand-ins, and no operator runs. */
async function createOrganization(): Promise<void> {
  const valid = { commonName: 'test', now: new Date(), days: 1 };
  const ca = await createCa({ ...valid, commonName: 'ca', days: 2 });
  const dnsNames = ['signer', 'member'].map((name) => `${name}.${namespace}.svc`);
  const { certificatePem: cert, keyPem: key } = await issueCertificate({ ...valid, ca, dnsNames, usages: ['server'] });
  const issuers = [{ issuer: 'https://login.example', jwksConfigMapRef: { name: 'keys', key: 'jwks.json' } }];
  const signerRef = { name: 'signer' };
  const node = testMember('demo', 'QuorumNode', 'member', {
    role: 'Member',
    signerRef,
    rpc: { clients: [{ namespace: 'alpha-relays' }] },
  });
  const pod = gatewayPod(node);
  await server.create(
    ...namespaceOf(namespace, true),
    ...namespaceOf('alpha-relays'),
    testConsortium('demo'),
    { ...report(), metadata: { name: 'demo' } },
    node,
    testMember('demo', 'HsmSigner', 'signer', { issuers, database: { embedded: {} } }),
    testMember('demo', 'TesseraNode', 'box', {
      keys: [{ name: 'main', hsmSealed: { signerRef } }],
      database: { embedded: {} },
    }),
    testMember('demo', 'QuorumBackup', 'nightly', { ...BACKUP, destination: { volume: { claimName: 'backups' } } }),
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'organization-ca', namespace },
      data: { 'ca.crt': ca.certificatePem },
    },
    { ...pod, spec: { ...pod.spec, nodeName: 'host' } },
  );
  const containerStatuses = [
    { name: 'geth', image: 'geth', imageID: '', ready: true, restartCount: 0, state: { running: {} } },
  ];
  await client.patch(PODS, keyOf(pod), { status: { ...pod.status, containerStatuses } }, { subresource: 'status' });
  const identity = { address: treasury.account, publicKey: treasury.publicKey, keyId: '01' };
  const sealingKey = generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey.export({
    type: 'spki',
    format: 'pem',
  });
  const status = {
    accounts: [{ name: 'default', verified: true, ...identity }],
    service: { ...identity, label: 'service', serial: '', sealingKey },
  };
  await client.patch(HSMSIGNERS, { namespace, name: 'signer' }, { status }, { subresource: 'status' });
  kubelet = await startStandInKubelet(client, 'host', {
    [`${namespace}/member-0/geth`]: ['block sealed'],
    [`${namespace}/member-0/door`]: [],
  });
  gateway.setSecureContext({ cert, key });
  await once(gateway.listen(0, '127.0.0.1'), 'listening');
  relays = new StandInNode(client, 'alpha-relays', { cert, key });
  relays.gatewayPort = (gateway.address() as AddressInfo).port;
  await relays.start();
}

/** Writes a Tessera key pair, and a backup with its identity. */
async function writeUserFiles(folder: string): Promise<void> {
  const { privateKey, publicKey } = generateTesseraKey();
  const identity = await generateX25519Identity();
  for (const [name, text] of Object.entries({ identity, 'tm.key': unlockedKeyFile(privateKey), 'tm.pub': publicKey }))
    writeFileSync(join(folder, name), text);
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'member-nodekey', namespace },
    data: { nodekey: 'MTE=' },
  };
  const recipients = [await identityToRecipient(identity)];
  await storeBackup(folder, objectFiles([secret]), { name: 'first', time: '2026-01-01T00:00:00Z', recipients });
}

const RESTORE = 'restore first --from FOLDER/place --identity FOLDER/identity';

const BOTH = [
  ['plan -f FOLDER/network.json', /no changes?\b|to create/i],
  ['status -n demo-alpha', /member/],
  ['doctor -n demo-alpha', /admission +Unknown +You lack permission/],
  ['checklist demo', /host\./],
  ['validators -n demo-alpha', /alpha-validator/],
  ['rollout status -n demo-alpha', /member/],
  ['backup list -n demo-alpha', /nightly/],
  ['logs member -n demo-alpha', /block sealed/],
  ['query accounts @adele -o json', /"from": ?"gateway"/],
  ['signer users @adele', /paula/],
  [
    `pay 5 ${PAYEE} --units base --token ERC20 --reference ROLE @paula --session-file USERS/paula.session -o json`,
    /"received": "5"/,
  ],
  ['call ERC20 pause() --dry-run @paula -o json', /"verdict": "refused"/],
  ['payments @paula -o json', /"reference": "editor"/],
  ['balance @paula', /maxPerDay/],
  [`settle 0x${'0'.repeat(64)} --as paid --reason test @adele --session-file USERS/adele.session`, /\(404\)/],
  [`replace 0x${'0'.repeat(64)} @adele --session-file USERS/adele.session`, /\(404\)/],
  [`statement --token ${PAYEE} @adele`, /\(404\)/],
  [`acknowledge 1 --token ${PAYEE} --reason test @adele --session-file USERS/adele.session`, /\(404\)/],
  ['payees @paula -o json', /\[\]/],
  ['events @adele', /payment\.signed/],
  ['approvals @anna -o json', /\[\]/],
  ['freeze default @adele', /was frozen by adele/],
  ['unfreeze default @adele --session-file USERS/adele.session', /is unfrozen/],
  ['audit export FOLDER/ROLE.jsonl @adele', /Exported|Wrote/],
  ['audit verify FOLDER/ROLE.jsonl --signer demo-alpha/signer', /entries from/],
  ['export FOLDER/ROLE-export @adele', /Exported to/],
  [
    'seal tessera-key box -n demo-alpha --signer signer --key old --private-key FOLDER/tm.key --public-key FOLDER/tm.pub',
    /"kind": "Secret"/,
  ],
  [RESTORE, /is intact/],
] as const;

const EDITOR_ONLY = [
  ['restart member', /Requested/],
  ['rollout pause member', /paused/],
  ['backup nightly', /nightly/],
  ['rotate tessera-key box', /Requested/],
  ['signer check --signer signer --timeout 0.1', /Waiting for Job/],
  ['rotate account default --to second --signer signer --apply', /second/],
] as const;

const canRun = process.env.QUORUM_NIGHTLY === '1' && findHelm() !== undefined;

describe.skipIf(!canRun)('the roles for people, with helm (QUORUM_NIGHTLY=1)', () => {
  beforeAll(async () => {
    server = await startChartServer('user-roles');
    client = connect({ kubeconfig: server.kubeconfig });
    treasury = await startTreasury(stack);
    await createOrganization();
    await server.install();
    await writeUserFiles(server.folder);
    writeFileSync(join(server.folder, 'network.json'), JSON.stringify(testConsortium('demo')));
    const manual = readFileSync(join(repository, 'docs/security-model.md'), 'utf8');
    for (const [, command] of manual.matchAll(/^kubectl (create .* --group=alpha-.*)$/gm))
      await server.kubectl(command!.replaceAll(/--group=alpha-(\w+)s/g, '--serviceaccount=default:$1'));
    for (const role of ROLES) {
      await server.kubectl(`create serviceaccount ${role} -n default`);
      kubeconfigs.set(role, await server.kubeconfigOf('default', role));
    }
    await vi.waitFor(
      () => server.kubectl('auth can-i create jobs -n alpha-relays --as=system:serviceaccount:default:auditor'),
      60_000,
    );
  }, 300_000);

  afterAll(async () => {
    await relays?.stop();
    kubelet?.close();
    gateway.close();
    await stack.disposeAsync();
    await client?.close();
    await server?.stop();
  });

  test('covers every command that uses a cluster', () => {
    const listed = [...BOTH, ...EDITOR_ONLY].map(([command]) => command.split(' ')[0]);
    const [testedBelow, offline] = [
      ['support-bundle', 'proxy', 'tenants'],
      ['relay', 'import', 'completion', 'validate'],
    ];
    expect(new Set([...listed, ...testedBelow, ...offline])).toEqual(new Set(commands.map(({ name }) => name)));
  });

  test.each(BOTH)('both run %s', async (command, expected) => {
    for (const output of await Promise.all(ROLES.map((role) => plugin(role, command)))) {
      expect(output).toMatch(expected);
      expect(output).not.toMatch(DENIED);
    }
  });

  test.each(ROLES)('the %s of one organization cannot list tenants, which needs all namespaces', async (role) => {
    expect(await plugin(role, 'tenants')).toMatch(/create clusterrole .* --verb=list/);
  });

  test.each(ROLES)("the %s's support bundle omits nothing of the organization", async (role) => {
    const output = await plugin(role, 'support-bundle -n demo-alpha --to FOLDER/ROLE.tar.gz');
    expect(output).toContain(`${role}.tar.gz`);
    expect(output).toContain('quorum-system');
    expect(output).not.toContain(namespace);
  });

  test.each(ROLES)("the %s's proxy reaches the gateway", async (role) => {
    const proxy = spawn(process.execPath, commandLine(role, 'proxy --read-only --port 0 @paula'));
    const exited = once(proxy, 'exit');
    onTestFinished(async () => void (proxy.kill() && (await exited)));
    const [url] = await once(proxy.stdout, 'data');
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_accounts', params: [] });
    const response = await fetch(String(url).trim(), {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
    expect((await response.text()).toLowerCase()).toContain(treasury.account);
  });

  test.each([`${RESTORE} --apply`, 'signer init @adele'])('neither runs %s, which uses Secrets', async (command) => {
    for (const role of ROLES) expect(await plugin(role, command)).toMatch(DENIED);
  });

  test.each(EDITOR_ONLY)('only the editor runs %s', async (command, expected) => {
    // The auditor is first, because the editor's change can leave nothing to write.
    const auditor = await plugin('auditor', `${command} -n ${namespace}`);
    const editor = await plugin('editor', `${command} -n ${namespace}`);
    expect(editor).toMatch(expected);
    expect(editor).not.toMatch(DENIED);
    expect(auditor).toMatch(DENIED);
  });

  test.each(['rollout pause demo', 'restart member -n demo-bravo'])('the editor cannot run %s', async (command) => {
    expect(await plugin('editor', command)).toMatch(DENIED);
  });
});
