/** Follows docs/webhooks.md on a cluster, with the cli image, a projected token and a claim. */
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ADMINISTRATOR, enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import { EXAMPLE, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { applyExample, CLIENT_NAMESPACE, organizationCa } from '@quorum-operator/tools/demo/network.ts';
import { ADMIN_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { hasCluster, openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { loadCliImage } from '../src/scenario/workstation.ts';

const WEBHOOKS = join(REPOSITORY, 'examples', 'webhooks');
const BRAVO = ['-n', 'demo-bravo'];
/** Responds with 410 until the Deployment is resumed. */
const RECEIVER = `process.on('SIGTERM', () => process.exit());
http.createServer((_, response) => response.writeHead(process.env.RESUME ? 204 : 410).end()).listen(8080, '127.0.0.1')`;

const manifestsOf = async (file: string) => parseAllDocuments(await readFile(file, 'utf8')).map((each) => each.toJS());

describe.skipIf(!hasCluster() || process.env.QUORUM_NIGHTLY !== '1')('the webhook example (QUORUM_NIGHTLY=1)', () => {
  let cluster: Cluster;
  const inClients = async (...args: string[]) => (await cluster.kubectl([...args, '-n', CLIENT_NAMESPACE])).stdout;

  beforeAll(async () => {
    const shared = await openSharedCluster();
    cluster = shared.cluster;
    await removeNetworks(cluster);
    const network = (await manifestsOf(EXAMPLE)).filter(
      ({ kind, metadata }) =>
        kind === 'Namespace' || ['demo', 'bravo-validator', 'bravo-signer'].includes(metadata.name),
    );
    network.find(({ kind }) => kind === 'Consortium').spec.validators = [
      { organization: 'bravo', node: 'bravo-validator' },
    ];
    const bravo = (await applyExample(cluster, network)).get('bravo')!;
    const ready = ['wait', 'hsmsigners,quorumnodes', '--all', ...BRAVO, '--for=condition=Ready', '--timeout=420s'];
    await cluster.kubectl(ready, { timeoutMs: 900_000 });
    await enrolUsers(cluster, shared.images, bravo, 'bravo-validator', []);
    const token = ['--token-command', `echo ${await bravo.token(ADMINISTRATOR, ADMIN_SCOPE)}`];
    expect(await quorum(cluster, 'freeze', 'default', ...BRAVO, ...token)).toMatchObject({ code: 0 });
  }, 900_000);

  afterAll(async () => {
    if (!cluster) return;
    await inClients(
      'delete',
      'deployment,pvc,serviceaccount,secret,configmap',
      'webhooks',
      'bravo-ca',
      '--ignore-not-found',
    );
    await removeNetworks(cluster);
  });

  test('stops at 410 Gone, and delivers the refused event after kubectl set env', async () => {
    await cluster.kubectl([
      'patch',
      'hsmsigner/bravo-signer',
      ...BRAVO,
      '--type=json',
      `--patch-file=${WEBHOOKS}/signer-patch.yaml`,
    ]);
    await inClients(
      'create',
      'configmap',
      'bravo-ca',
      `--from-literal=ca.crt=${await organizationCa(cluster, 'bravo')}`,
    );
    const secret = `--from-literal=secret=whsec_${randomBytes(32).toString('base64')}`;
    await inClients('create', 'secret', 'generic', 'webhooks', secret, '--from-literal=url=http://127.0.0.1:8080');
    const items = await manifestsOf(join(WEBHOOKS, 'deployment.yaml'));
    const { containers } = items.at(-1).spec.template.spec;
    containers[0].image = await loadCliImage(cluster);
    containers.push({ ...containers[0], name: 'receiver', command: ['/usr/local/bin/node', '-e'], args: [RECEIVER] });
    await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });

    const log = () => inClients('logs', 'deployment/webhooks', '-c', 'webhooks');
    const soon = { timeout: 300_000, interval: 2_000 };
    const resume = await vi.waitFor(async () => {
      const text = await log();
      expect(text).toContain('410 Gone');
      return /--resume=(\S+)/.exec(text)![1];
    }, soon);
    await inClients('set', 'env', 'deployment/webhooks', `RESUME=${resume}`);
    await expect.poll(log, soon).toMatch(/Delivered evt_\w+ account.frozen/);
  }, 900_000);
});
