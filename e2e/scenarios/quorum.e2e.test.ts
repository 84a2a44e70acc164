/** Turns the administrator quorum on with the production guide's commands, and edits the signer with kubectl. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { call, deployToken } from '@quorum-operator/tools/demo/contracts.ts';
import { EXAMPLE } from '@quorum-operator/tools/demo/install.ts';
import { applyExample } from '@quorum-operator/tools/demo/network.ts';
import { createIssuer, createLoginKey, type Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { commandsUnder } from '../src/docs/page.ts';
import { shell, userEnvironment, withProxy } from '../src/docs/quick-start.ts';
import { erc20 } from '../src/payments/treasury.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { hasCluster, openSharedCluster } from '../src/scenario/shared-cluster.ts';

const ALPHA = ['-n', 'demo-alpha'];
const ADELE = '-n demo-alpha --signer alpha-signer --token-file alpha/admin.jwt --password-file alpha/password';
const BORIS = '-n demo-alpha --signer alpha-signer --token-file own.jwt --password-file own.password';
const SCOPES = 'signer:admin rpc://eth_*';
const [ACME, OTHER] = [`0x${'ac'.repeat(20)}`, `0x${'66'.repeat(20)}`];
/** The kubelet and the operator's poll each take up to a minute. */
const SOON = { timeout: 240_000, interval: 2_000 };

const network = parseAllDocuments(await readFile(EXAMPLE, 'utf8'))
  .map((each) => each.toJS())
  .filter(
    ({ kind, metadata }) => kind === 'Namespace' || ['demo', 'alpha-validator', 'alpha-signer'].includes(metadata.name),
  );
const [consortium, signer, node] = ['Consortium', 'HsmSigner', 'QuorumNode'].map((name) =>
  network.find(({ kind }) => kind === name),
);

describe.skipIf(!hasCluster() || process.env.QUORUM_NIGHTLY !== '1')(
  'the administrator quorum (QUORUM_NIGHTLY=1)',
  { timeout: 600_000 },
  () => {
    let cluster: Cluster;
    let home: string;
    let env: NodeJS.ProcessEnv;
    let issuer: Issuer;

    const run = (script: string) => shell(`cd ~\n${script}`, env);
    const apply = (manifest: object) => cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(manifest) });
    const reason = (type = 'ChangesConfirmed', name = 'alpha-signer') =>
      getField(cluster, ['hsmsigner', name, ...ALPHA], `{.status.conditions[?(@.type=="${type}")].reason}`);
    async function waiting() {
      await expect.poll(() => reason(), SOON).toBe('ChangesPending');
      return JSON.parse(await run(`kubectl quorum signer changes -o json ${ADELE}`)).changes[0];
    }

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      consortium.spec.validators = [{ organization: 'alpha', node: 'alpha-validator' }];
      signer.spec.payees = [{ name: 'Acme GmbH', address: ACME }];
      issuer = (await applyExample(cluster, network)).get('alpha')!;
      const ready = ['wait', 'hsmsigners,quorumnodes', '--all', ...ALPHA, '--for=condition=Ready', '--timeout=420s'];
      await cluster.kubectl(ready, { timeoutMs: 900_000 });
      home = await mkdtemp(join(tmpdir(), 'quorum-guide-'));
      env = { ...(await userEnvironment(cluster, home)), CONSORTIUM: 'demo' };
      await mkdir(join(home, 'alpha'));
      await writeFile(join(home, 'alpha/admin.jwt'), await issuer.token('adele', SCOPES));
      await writeFile(join(home, 'own.jwt'), await issuer.token('boris', SCOPES));
      for (const file of ['alpha/password', 'own.password']) await writeFile(join(home, file), `test-only ${file}`);
    }, 900_000);

    afterAll(async () => {
      if (home) await rm(home, { recursive: true, force: true });
      if (cluster) await removeNetworks(cluster);
    });

    test("the production guide's commands turn it on", async () => {
      for (const step of ['10. Create the first administrator', '12. Turn on the administrator quorum'])
        await run(commandsUnder('production.md', step).replace('<user-id>', 'boris'));
      expect(await reason()).toBe('ChangesConfirmed');
    });

    test("a payee's new address is paid only after two administrators confirm it, and the signer stays Ready", async () => {
      const use = async (url: string): Promise<void> => {
        const [from] = await call<string[]>(url, 'eth_accounts');
        const { contractAddress: token } = await deployToken(url, from!);
        const balance = async (holder: string) =>
          Number(
            await call(url, 'eth_call', { to: token, data: erc20.encodeFunctionData('balanceOf', [holder]) }, 'latest'),
          );
        async function balancesAfterPaying(amount: string, accept: string[] = []): Promise<number[]> {
          const body = JSON.stringify({ token, receiver: 'Acme GmbH', amount, accept, wait: 60 });
          await fetch(`${url}/v1/transfers`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
          return Promise.all([ACME, OTHER].map(balance));
        }
        signer.spec.payees[0].address = OTHER;
        await apply(signer);
        const { id, description } = await waiting();
        expect(description).toEqual([expect.stringMatching(`Acme GmbH.*${ACME}.*${OTHER}`)]);
        await run(`kubectl quorum signer confirm ${id} --yes ${ADELE}`);
        expect(await balancesAfterPaying('1')).toEqual([1, 0]);
        expect(await reason('Ready')).toBe('Usable');
        await run(`kubectl quorum signer confirm ${id} --yes ${BORIS}`);
        expect(await balancesAfterPaying('2')).toEqual([1, 0]);
        expect(await balancesAfterPaying('2', ['payee_changed'])).toEqual([1, 2]);
      };
      await withProxy(`cd ~; kubectl quorum proxy ${ADELE}`, use, env);
      await expect.poll(() => reason(), SOON).toBe('ChangesConfirmed');
    });

    test("an editor's key in a node's rpc.issuers is not trusted", async () => {
      const editor = await createIssuer('demo', 'alpha', await createLoginKey());
      const jwks = JSON.stringify({ keys: [...issuer.jwks.keys, ...editor.jwks.keys] });
      node.spec.rpc.issuers = [{ issuer: issuer.issuer, jwks }];
      await apply(node);
      expect((await waiting()).description).toEqual([expect.stringContaining('at QuorumNode alpha-validator')]);
      await writeFile(join(home, 'editor.jwt'), await editor.token('boris', SCOPES));
      expect(await run('kubectl quorum signer whoami -n demo-alpha --token-file editor.jwt 2>&1 || true')).toContain(
        '401',
      );
    });

    test('a second HsmSigner with a copy of the token gets no administrator', async () => {
      const metadata = (name: string) => ({ name, namespace: 'demo-alpha' });
      const data = JSON.parse(await getField(cluster, ['secret', 'alpha-signer-token', ...ALPHA], '{.data}'));
      await apply({ apiVersion: 'v1', kind: 'Secret', metadata: metadata('second-token'), data });
      const token = { label: 'alpha-signer', pinSecretRef: { name: 'alpha-signer-pin' } };
      const rpc = { clients: node.spec.rpc.clients };
      await apply({
        ...signer,
        metadata: metadata('second'),
        spec: { ...signer.spec, token, rpc, placement: 'Deployment', replicas: 1 },
      });
      await expect.poll(() => reason('ChangesConfirmed', 'second'), SOON).toBe('DatabaseNotAccepted');
      await expect.poll(() => reason('Ready', 'second'), SOON).toBe('Usable');
      const init =
        'kubectl quorum signer init --signer second -n demo-alpha --token-file own.jwt --new-password-file own.password';
      expect(await run(`${init} 2>&1 || true`)).toContain('403');
    });
  },
);
