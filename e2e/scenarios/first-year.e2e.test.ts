/**
 * Lives a network's first year by the manual, without break-glass access. Each test continues where the one before it
 * ended. With QUORUM_E2E_KEEP=1 the network stays, and vitest's `-t` resumes at any test.
 */
import { randomBytes } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Consortium, consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { rollOutBlocks } from '@quorum-operator/operator/domain/rollout/pace.ts';
import { noonZone } from '@quorum-operator/signer-sidecar/test/gateway/noon-zone.ts';
import { type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { blocksUnder, commandsUnder } from '../src/docs/page.ts';
import { expectMined, pageCommands, shell, withProxy } from '../src/docs/quick-start.ts';
import { balanceOf, closingCheck, testClosingCheck } from '../src/scenario/closing-check.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { deployTokenAs, type Payment, pay } from '../src/scenario/payer.ts';
import {
  LOGIN_SECRET,
  passwordSpec,
  removePayloadDatabase,
  startPayloadDatabase,
} from '../src/scenario/payload-database.ts';
import { hasCluster, hasGoQuorum, isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { blockNumber, callNode, validator } from '../src/scenario/small-network.ts';
import {
  loginCommand,
  NAMESPACE,
  STARTER,
  Starter,
  subjectOf,
  type User,
  withStarterNames,
} from '../src/scenario/starter.ts';

const possible = hasCluster() && isLocal() && hasGoQuorum() && process.env.QUORUM_NIGHTLY === '1';
const CONSORTIUM = 'consortium/starter';
const SIGNER = 'hsmsigner/signer';
const VALIDATOR = 'quorumnode/validator';
const MEMBER = 'quorumnode/member';
const POLL = { timeout: 300_000, interval: 1_000 };
/** In the token's base units. */
const [AMOUNT, DAILY_LIMIT] = [10_000_000, 100_000_000];
/** Block period of the transition, in seconds. The network starts with 2. */
const PERIOD = 3;

function restoreOfManual(): object {
  const [manifest] = blocksUnder('database.md', '3. Name the new database', 'yaml');
  return parse(manifest!).spec.database.restore;
}

describe.skipIf(!possible)("a network's first year (QUORUM_NIGHTLY=1, GOQUORUM_BIN)", { timeout: 900_000 }, () => {
  let cluster: Cluster;
  let images: Images;
  let user: Starter;
  let failed = false;

  /** Each invoice has its own payee, whose balance shows how often it was paid. */
  const invoice = async (number: number): Promise<Payment> => ({
    token: await user.read('erc20-address'),
    payee: `0x${String(number).repeat(40)}`,
    amount: AMOUNT,
    reference: `inv-${number}`,
  });
  const payAs = async (name: User, number: number, ...flags: string[]) =>
    pay(cluster, await user.payer(name), await invoice(number), ...flags);
  const received = async (number: number, node = 'validator') =>
    balanceOf(cluster, STARTER, node, await invoice(number));
  const signer = async () => (await user.get<HsmSigner>(SIGNER)).status!;
  const head = () => blockNumber(cluster, STARTER, 'validator');
  const memberHead = () => blockNumber(cluster, STARTER, 'member');
  const block = (node: string, number: number) =>
    callNode<{ hash: string; timestamp: string }>(cluster, STARTER, node, 'eth_getBlockByNumber', [hex(number), false]);
  const allowHalt = (allowed: boolean) =>
    user.run(
      `kubectl annotate --overwrite ${VALIDATOR} -n ${NAMESPACE} quorum-operator.io/allow-halt${allowed ? '=true' : '-'}`,
    );
  const claimsOf = (pod: string) => user.run(`kubectl get pod ${pod} -n ${NAMESPACE} -o jsonpath='{..claimName}'`);
  const unfreeze = () => user.admin('unfreeze default --password-file password');
  const backUp = () => user.run(`kubectl quorum backup alpha-nightly -n ${NAMESPACE} --wait`);

  async function sentTransactions(): Promise<number> {
    const account = (await signer()).accounts![0]!.address;
    return Number(await callNode(cluster, STARTER, 'validator', 'eth_getTransactionCount', [account, 'pending']));
  }

  /** Expects that the audit log verifies, and still has every line of the export from before the first move. */
  async function expectAuditLogIntact(): Promise<void> {
    await user.run('rm -f audit.jsonl');
    await user.admin('audit export audit.jsonl');
    await user.run(`kubectl quorum audit verify audit.jsonl --public-key ${(await signer()).service!.publicKey}`);
    const before = (await user.read('first-audit.jsonl')).split('\n');
    expect(before.join()).toContain('inv-1');
    expect((await user.read('audit.jsonl')).split('\n')).toEqual(expect.arrayContaining(before));
  }

  /** Expects that the signer knows the clerk's password, the reference inv-1, and what `paid` invoices left of the limit. */
  async function expectRemembered(paid: number): Promise<void> {
    expect(await payAs('clerk', 1)).toMatchObject({ state: 'refused', reason: 'reference_conflict' });
    expect(await payAs('clerk', 9, '--dry-run')).toMatchObject({
      limits: [{ rule: 'maxPerDay', remaining: String(DAILY_LIMIT - paid * AMOUNT) }],
    });
    expect(await received(1)).toBe(AMOUNT);
  }

  /** Follows "Move the database" of docs/database.md. `editNodes` is the end of its step 3. */
  async function move(database: object, editNodes?: () => Promise<void>): Promise<void> {
    const steps = (...headings: string[]) =>
      user.run(['Move the database', ...headings].map((heading) => commandsUnder('database.md', heading)).join(''));
    const before = (await signer()).database!.id;
    await steps('1. Close the database', '2. Back it up');
    await user.edit(SIGNER, { database: { ...database, restore: restoreOfManual() } });
    await editNodes?.();
    await steps('4. Finish');
    await user.edit(SIGNER, { database });
    await user.ready(SIGNER, VALIDATOR, MEMBER);
    expect((await signer()).database!.id).not.toBe(before);
  }

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    user = await Starter.open(cluster);
  });
  beforeEach(({ onTestFailed }) => {
    if (failed) throw new Error('an earlier step of the year failed');
    onTestFailed(() => {
      failed = true;
    });
  });
  afterAll(async () => {
    if (!cluster || process.env.QUORUM_E2E_KEEP === '1') return;
    await removeNetworks(cluster);
    await removePayloadDatabase(cluster);
  });

  test('the quick start signs a transaction', async () => {
    await removeNetworks(cluster);
    await rm(user.folder, { recursive: true, force: true });
    await shell(pageCommands('Start a validator and a signer'), user.env);
    await withProxy(
      pageCommands('Log in'),
      (url) => expectMined(pageCommands('Sign a transaction'), url, user.env),
      user.env,
    );
    await writeFile(join(user.folder, 'erc20-address'), await deployTokenAs(cluster, await user.payer('admin')));
  });

  test('a second user pays inv-1 under a daily limit, and the account is frozen', async () => {
    const [issuer] = (await user.manifest<HsmSigner>(SIGNER)).spec.issuers!;
    const grants = [
      ...issuer!.grants!,
      { subjects: [subjectOf('admin')], scopes: ['audit:read'] },
      { subjects: [subjectOf('clerk')], scopes: ['rpc://eth_*'] },
    ];
    const tokens = [{ address: (await invoice(1)).token, maxPerDay: String(DAILY_LIMIT) }];
    const policies = [{ name: 'payments', everyone: true, tokens, timeZone: noonZone() }];
    await user.edit(SIGNER, { issuers: [{ ...issuer, grants }], policies });
    await user.reports(SIGNER, 'PoliciesLoaded', { status: 'True' });
    await vi.waitFor(() => user.run(`kubectl quorum balance -n ${NAMESPACE} --token-file clerk.jwt`), POLL);

    await user.admin(`signer invite ${subjectOf('clerk')} --code-file clerk.code --password-file password`);
    await user.run(`head -c 18 /dev/urandom | base64 > clerk-password
      kubectl quorum signer enrol -n ${NAMESPACE} --token-file clerk.jwt --code-file clerk.code --new-password-file clerk-password`);
    expect(await payAs('clerk', 1)).toMatchObject({ state: 'mined' });
    await expectRemembered(1);

    await user.admin('freeze default --reason "suspected fraud"');
    expect(await payAs('clerk', 2)).toMatchObject({ state: 'refused', reason: 'account_frozen' });
    await user.admin('audit export first-audit.jsonl');
  });

  test('a second node cannot use the embedded database', async () => {
    const { signerRef, rpc } = (await user.manifest<QuorumNode>(VALIDATOR)).spec;
    await user.apply(validator(STARTER, 'member', { role: 'Member', signerRef, rpc }));
    await user.reports(MEMBER, 'Stalled', { reason: 'SignerMismatch' });
    await user.ready(SIGNER);
  });

  test('an edit to database.provision without a move stalls the signer, which signs nothing', async () => {
    const [{ database }, sent] = [await signer(), await sentTransactions()];
    expect(database).toMatchObject({ kind: 'Embedded', state: 'Serving', id: expect.any(String) });
    await allowHalt(true);
    await user.edit(SIGNER, { database: { provision: {} } });
    const message = expect.stringContaining('validator-signer-database');
    await user.reports(SIGNER, 'Stalled', { reason: 'DatabaseMissing', message });
    // Wait until no gateway has the former database any more.
    await expect.poll(() => claimsOf('validator-0'), POLL).toBe('data-validator-0');
    const from = await vi.waitFor(head, POLL);
    await expect.poll(head, POLL).toBeGreaterThan(from + 5);

    // A new administrator on the empty database could pay inv-1 again, from the frozen account.
    await expect(user.admin('signer init --new-password-file password')).rejects.toThrow(/database|gateway/);
    expect(await payAs('admin', 1)).not.toMatchObject({ state: 'mined' });
    expect([await sentTransactions(), await received(1)]).toEqual([sent, AMOUNT]);
    expect((await signer()).database).toMatchObject({ state: 'Missing', id: database!.id });
  });

  test('reverting the edit brings the embedded database back', async () => {
    const { id } = (await signer()).database!;
    await user.edit(SIGNER, { database: undefined });
    await user.ready(SIGNER, VALIDATOR);
    expect((await signer()).database).toMatchObject({ kind: 'Embedded', state: 'Serving', id });
    expect(await payAs('clerk', 2)).toMatchObject({ state: 'refused', reason: 'account_frozen' });
  });

  test('the embedded database moves to the second node', async () => {
    const identity = await generateX25519Identity();
    await writeFile(join(user.folder, 'identity.txt'), `${identity}\n`, { mode: 0o600 });
    const example = withStarterNames(await readFile(join(repository, 'examples/backup.yaml'), 'utf8'));
    const backup = example.replace(/age1\w+/, await identityToRecipient(identity));
    await user.apply(...parseAllDocuments(backup).map((document) => document.toJS()));

    await user.edit(MEMBER, { signerRef: undefined });
    await move({}, async () => {
      await user.edit(VALIDATOR, { signerRef: undefined });
      await user.edit(MEMBER, { signerRef: { name: 'signer' } });
    });
    expect((await signer()).database).toMatchObject({ kind: 'Embedded', state: 'Serving' });
    expect(await claimsOf('member-0')).toContain('member-signer-database');
    expect(await payAs('clerk', 2)).toMatchObject({ state: 'refused', reason: 'account_frozen' });
    await expectAuditLogIntact();
  });

  test('the move to provisioned Postgres keeps users, references, limits, the freeze and the audit log', async () => {
    await move({ provision: {} }, () => user.edit(VALIDATOR, { signerRef: { name: 'signer' } }));
    expect((await signer()).database).toMatchObject({ kind: 'Provision', state: 'Serving' });

    expect(await payAs('clerk', 2)).toMatchObject({ state: 'refused', reason: 'account_frozen' });
    await unfreeze();
    await expectRemembered(1);
    await expectAuditLogIntact();
  });

  test('the second node signs', async () => {
    const login = `--token-command '${loginCommand('clerk')}' --password-file clerk-password`;
    const { token, payee, amount, reference } = await invoice(2);
    await withProxy(
      `cd ~/quorum-starter; kubectl quorum proxy -n ${NAMESPACE} --node member --port 0 ${login}`,
      async (url) => {
        const body = JSON.stringify({ token, receiver: payee, amount: String(amount), reference, wait: 60 });
        const headers = { 'content-type': 'application/json' };
        const response = await fetch(`${url}/v1/transfers`, { method: 'POST', headers, body });
        expect(await response.json()).toMatchObject({ state: 'mined' });
      },
      user.env,
    );
    expect(await received(2, 'member')).toBe(AMOUNT);
  });

  const transitionAhead = async () => {
    // The margin is for a busy host.
    const block = (await head()) + rollOutBlocks({ validators: 1, members: 1, ...consensusDefaults }) + 10;
    const timeouts = { requestTimeoutSeconds: 6, maxRequestTimeoutSeconds: 30 };
    await user.edit(CONSORTIUM, { transitions: [{ block, blockPeriodSeconds: PERIOD, ...timeouts }] });
    return block;
  };
  /** The shortest time between two of the five blocks after `first`, in seconds. */
  async function periodAfter(first: number): Promise<number> {
    await expect.poll(head, POLL).toBeGreaterThanOrEqual(first + 5);
    const blocks = await Promise.all([0, 1, 2, 3, 4, 5].map((offset) => block('validator', first + offset)));
    const times = blocks.map(({ timestamp }) => Number(timestamp));
    return Math.min(...times.slice(1).map((time, index) => time - times[index]!));
  }

  test('a transition that the validator missed is never rolled out', async () => {
    await allowHalt(false);
    const missed = await transitionAhead();
    await user.reports(CONSORTIUM, 'TransitionReady', { status: 'False', reason: 'TransitionMissed' });
    expect(await periodAfter(missed)).toBe(consensusDefaults.blockPeriodSeconds);

    await allowHalt(true);
    // The member had the transition, and rejected the validator's blocks until it was withdrawn.
    await expect.poll(memberHead, POLL).toBeGreaterThan(missed + 10);
    await user.ready(VALIDATOR, MEMBER);
    expect(await periodAfter(await head())).toBe(consensusDefaults.blockPeriodSeconds);
    await user.reports(CONSORTIUM, 'TransitionReady', { reason: 'TransitionMissed' });
  });

  test('the transition takes effect when it is moved to a later block', async () => {
    const at = await transitionAhead();
    await user.reports(CONSORTIUM, 'TransitionReady', { status: 'True' });
    expect(await periodAfter(at)).toBe(PERIOD);
    await expect
      .poll(async () => (await user.get<Consortium>(CONSORTIUM)).status?.transitions, POLL)
      .toMatchObject([{ state: 'Missed' }, { block: at, state: 'Applied' }]);
    await user.ready(CONSORTIUM, VALIDATOR, MEMBER);
  });

  test('a database from a backup that is behind the chain comes back frozen, and lists the missing payment', async () => {
    await backUp();
    const missing = await payAs('clerk', 3);
    expect(missing).toMatchObject({ state: 'mined' });
    // The gateways stop too, as when their host fails. A running one would write the payment back from its memory.
    await user.run(`kubectl annotate pvc/data-signer-postgres-0 -n ${NAMESPACE} quorum-operator.io/confirm-deletion=data-signer-postgres-0
      kubectl delete pvc/data-signer-postgres-0 pod/signer-postgres-0 pod/validator-0 pod/member-0 -n ${NAMESPACE} --wait=false`);
    await user.reports(SIGNER, 'Stalled', { reason: 'DatabaseMissing' });

    const { database } = (await user.manifest<HsmSigner>(SIGNER)).spec;
    await user.run(`kubectl create secret generic backup-identity-keys -n ${NAMESPACE} --from-file=identity.txt`);
    await user.edit(SIGNER, { database: { ...database, restore: restoreOfManual() } });
    await user.run(commandsUnder('database.md', 'Move the database') + commandsUnder('database.md', '4. Finish'));
    await user.edit(SIGNER, { database });
    await user.reports(SIGNER, 'SigningAllowed', { status: 'False', reason: 'AccountFrozen' });
    await user.ready(SIGNER, VALIDATOR, MEMBER);
    expect(await payAs('clerk', 3)).toMatchObject({ state: 'refused', reason: 'account_frozen' });
    expect(await received(3)).toBe(AMOUNT);
    expect(await user.admin('unfreeze default --show-missing')).toContain(missing.hash);
    await unfreeze();
    await expectRemembered(2);
    await expectAuditLogIntact();
  });

  test("the signer moves on to the user's own Postgres", async () => {
    const password = randomBytes(18).toString('base64url');
    await startPayloadDatabase(cluster, { image: imageOf(images, 'fixture-postgres'), beside: NAMESPACE, password });
    const metadata = { name: LOGIN_SECRET, namespace: NAMESPACE };
    await user.apply({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password } });

    await move({ postgres: passwordSpec });
    expect((await signer()).database).toMatchObject({ kind: 'Postgres', state: 'Serving' });
    await expectRemembered(2);
    await expectAuditLogIntact();
  });

  test('the only validator loses its volume, and continues the chain instead of starting another', async () => {
    const reached = await memberHead();
    const { hash } = await block('member', reached);
    // Without its peer, only the guard keeps the validator from sealing block 1. The member's claim is retained.
    const member = await user.manifest(MEMBER);
    // The validator stops first, so that the member has every block. The taint holds its next pod back.
    await user.run('kubectl taint nodes --all e2e=closed:NoSchedule');
    try {
      await user.run(`kubectl delete pvc/data-validator-0 -n ${NAMESPACE} --wait=false
        kubectl delete pod/validator-0 -n ${NAMESPACE} --ignore-not-found --timeout=3m
        kubectl delete ${MEMBER} -n ${NAMESPACE} --cascade=foreground --timeout=3m`);
    } finally {
      await user.run('kubectl taint nodes --all e2e-');
    }
    await user.reports(VALIDATOR, 'Ready', { status: 'False', reason: 'SealingHeld' });
    expect(await head()).toBe(0);

    await user.apply(member);
    await expect.poll(head, POLL).toBeGreaterThan(reached + 10);
    expect((await block('validator', reached)).hash).toBe(hash);
    await user.ready(CONSORTIUM, VALIDATOR, MEMBER, SIGNER);
  });

  testClosingCheck(async () =>
    closingCheck(cluster, STARTER, { ...(await invoice(1)), payer: await user.payer('clerk') }),
  );
});
