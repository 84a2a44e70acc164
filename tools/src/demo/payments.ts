/** Demo step: a payer under token rules, and an approver. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { clusterFlags, type Workstation } from './commands.ts';
import { enrolUsers } from './enrolment.ts';
import type { Images } from './install.ts';
import { organizationNamespace } from './network.ts';
import type { Invoice } from './statement.ts';
import { kubectlOf } from './tour.ts';
import { type Issuer, PAYER, USER_SCOPE } from './users.ts';
import { environmentOf } from './workstation.ts';

const APPROVER = 'alice';
const PAYEE = 'Bravo Ltd';
const ROLES = { [PAYER]: ['payer'], [APPROVER]: ['approver'] };
const NAMESPACE = organizationNamespace('alpha');

/** The JSON output of `pay` and `approvals`. */
interface Outcome {
  readonly id: string;
  readonly state: string;
  readonly amountText?: string;
  readonly hash?: string;
  readonly rule?: string;
}

/** Needs `addPolicy`. Returns the ID of the request that it leaves for alice to approve. */
export async function showPayments(
  cluster: Cluster,
  images: Images,
  workstation: Workstation,
  alpha: Issuer,
  { token, reference }: Invoice,
  log: (line: string) => void,
): Promise<string> {
  log(
    `policies: the role payer can pay the payee ${PAYEE} up to 100.00 EURT at a time, and needs an approver above 50.00 EURT a day`,
  );

  const passwords = await enrolUsers(cluster, images, alpha, 'alpha-member', [PAYER, APPROVER]);
  const folder = await mkdtemp(join(workstation.directory, 'tokens-'));
  const as = async (user: keyof typeof ROLES, args: string[], expected: Partial<Outcome>): Promise<Outcome> => {
    const file = join(folder, crypto.randomUUID());
    await writeFile(file, await alpha.token(user, USER_SCOPE, undefined, ROLES[user]), { mode: 0o600 });
    const flags = ['-n', NAMESPACE, '--token-file', file, '--password-file', '-', '--wait', '60', '-o', 'json'];
    const { stdout, stderr } = await run(
      kubectlOf(workstation),
      ['quorum', ...args, ...flags, ...clusterFlags(workstation)],
      {
        env: environmentOf(workstation),
        input: passwords.get(user),
        allowFailure: true,
      },
    );
    const outcome = JSON.parse(stdout || '{}') as Outcome;
    if (outcome.state === expected.state && outcome.rule === expected.rule) return outcome;
    throw new Error(`${user}, ${args.join(' ')}: expected ${JSON.stringify(expected)}, got ${stdout}${stderr}`);
  };
  const pay = (amount: string, invoice = reference) => [
    'pay',
    amount,
    PAYEE,
    '--token',
    token,
    '--units',
    'token',
    '--reference',
    invoice,
    '--send-reference',
  ];
  try {
    const [refused, { id, amountText }] = await Promise.all([
      as(PAYER, pay('150', `${reference}-0`), { state: 'refused', rule: 'maxPerTransaction' }),
      as(PAYER, pay('75'), { state: 'awaiting_approval' }),
    ]);
    log(`${PAYER} pays 150.00 EURT: refused by the rule ${refused.rule}`);
    log(`${PAYER} pays ${amountText}: nothing is signed, and the payment waits for approval as ${id}`);
    const [{ hash }, waiting] = await Promise.all([
      as(APPROVER, ['approvals', 'approve', id, '--yes'], { state: 'mined' }),
      as(PAYER, pay('82.50', `${reference}-2`), { state: 'awaiting_approval' }),
    ]);
    log(`${APPROVER} approves: mined as ${hash}`);
    log(`${PAYER} pays ${waiting.amountText}: this request is left for you to approve`);
    return waiting.id;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Rejects the requests of an earlier run through the approver's proxy, because the next policy drops their token. */
export async function rejectWaitingRequests(proxy: string): Promise<void> {
  const rest = async (path: string, init?: RequestInit): Promise<unknown> => {
    const response = await fetch(`${proxy}/v1/approvals${path}`, init);
    if (!response.ok) throw new Error(`/v1/approvals${path}: ${await response.text()}`);
    return response.json();
  };
  const { approvals } = (await rest('?state=pending')) as { approvals: Outcome[] };
  const body = JSON.stringify({ reason: 'The demo ran again.' });
  for (const { id } of approvals) await rest(`/${id}/reject`, { method: 'POST', body });
}

/** The example cannot contain this policy, because the token's address is known only after its deployment. */
export async function addPolicy(cluster: Cluster, token: string, payee: string): Promise<void> {
  const rules = {
    address: token,
    recipients: [PAYEE],
    refuseRecipients: ['TokenContract', 'ZeroAddress', 'OwnAccount'],
  };
  const tier = (name: string, limits: object) => ({ name, roles: ROLES[PAYER], tokens: [{ ...rules, ...limits }] });
  const input = JSON.stringify({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'HsmSigner',
    metadata: { name: 'alpha-signer', namespace: NAMESPACE },
    spec: {
      payees: [{ name: PAYEE, address: payee }],
      policies: [
        tier('payments', { maxPerTransaction: '100000000', approval: { roles: ROLES[APPROVER] } }),
        tier('small-payments', { maxPerDay: '50000000' }),
      ],
    },
  });
  // With a separate field manager, the policy is added to those of the example.
  await cluster.kubectl(['apply', '--server-side', '--field-manager=demo-payments', '-f', '-'], { input });
  const wait = ['wait', 'hsmsigner/alpha-signer', '-n', NAMESPACE, '--for=condition=PoliciesLoaded', '--timeout=180s'];
  await cluster.kubectl(wait, { timeoutMs: 200_000 });
}
