/** Two organizations on one chain. The plugin runs with the arguments of examples/webhooks/deployment.yaml. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { runPlugin, startPlugin } from '@quorum-operator/cli/test/plugin.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { hasPython, install } from '../clients/install.ts';
import { PricedChain } from './priced-chain.ts';
import { Treasury } from './treasury.ts';

const EXAMPLE = join(import.meta.dirname, '../../../examples/webhooks');
const example = (name: string): string => readFileSync(join(EXAMPLE, name), 'utf8');
const REFERENCE = 'Rechnung Müller 4711';

let network: LocalNetwork;
let token: string;

class SharedChain extends PricedChain {
  override minimum = 0n;
  override start = async () => `http://127.0.0.1:${network.nodes[0]!.httpPort}`;
  override stop = async () => {};
}
const alpha = new Treasury(new SharedChain());
const bravo = new Treasury(new SharedChain());

function file(name: string, text: string): string {
  writeFileSync(bravo.pki.file(name), text);
  return bravo.pki.file(name);
}

async function access(): Promise<string[]> {
  const { subjects, scopes } = parse(example('signer-patch.yaml'))[0].value.grants[0];
  const { authorization } = await bravo.headers('alice', { subject: subjects[0], scopes: scopes.join(' '), roles: [] });
  return [
    `--url=https://127.0.0.1:${bravo.port(0)}`,
    `--ca-file=${file('ca.crt', bravo.pki.organization.certificatePem)}`,
    `--token-file=${file('token', authorization!)}`,
  ];
}

/** `lines` gets the receiver's URL, and then each event that it has verified. */
async function startReceiver(): Promise<string[]> {
  const python = join(await install('standardwebhooks'), 'venv/bin/python');
  const secret = file('secret', `whsec_${randomBytes(32).toString('base64')}\n`);
  const receiver = spawn(python, [join(EXAMPLE, 'receiver.py'), secret, '0']);
  onTestFinished(() => void receiver.kill());
  const lines: string[] = [];
  createInterface({ input: receiver.stdout }).on('line', (line) => lines.push(line));
  await until(() => lines.length > 0);
  return lines;
}

async function podArguments(receiver: string): Promise<string[]> {
  const [url] = await access();
  const { args } = parseAllDocuments(example('deployment.yaml')).at(-1)!.toJS().spec.template.spec.containers[0];
  return args.map((argument: string) =>
    argument
      .replace(/(?<==)\/.*\/(.+)/, (_, name) => bravo.pki.file(name))
      .replace(/^--url=.*/, url!)
      .replace('$(WEBHOOK_URL)', receiver)
      .replace('$(RESUME)', ''),
  );
}

describe.skipIf(!process.env.GOQUORUM_BIN)("alpha pays bravo's invoice (GOQUORUM_BIN)", () => {
  beforeAll(async () => {
    network = await LocalNetwork.start(process.env.GOQUORUM_BIN!, { validators: 1 });
    bravo.follows = true;
    // One process cannot create two SoftHSM tokens at once.
    await bravo.start();
    await alpha.start();
    [token] = (await alpha.newTokens(1, 100_000_000n)) as [string];
    const policies = [
      { name: 'invoices', roles: ['payer'], tokens: [{ address: token, recipients: [bravo.account] }] },
    ];
    await Promise.all([alpha.declare(policies), bravo.declare(policies)]);
    const payment = { token, receiver: bravo.account, amount: '75000000', reference: REFERENCE, sendReference: true };
    expect((await alpha.pay('alice', { ...payment, wait: 30 })).body).toMatchObject({ state: 'mined' });
  }, 300_000);

  afterAll(async () => {
    await Promise.all([alpha.stop(), bravo.stop()]);
    await network?.remove();
  });

  test.skipIf(!hasPython())(
    "bravo's Python receiver refuses a wrong signature, and then gets the event with the reference",
    async () => {
      const lines = await startReceiver();
      const secret = readFileSync(bravo.pki.file('secret'), 'utf8');
      file('secret', `whsec_${randomBytes(32).toString('base64')}`);
      const plugin = startPlugin(await podArguments(lines.shift()!));
      await expect.poll(() => plugin.output.stderr, { timeout: 90_000 }).toContain('HTTP 401');
      file('secret', secret);
      // The feed begins with the enrolment of bravo's users.
      const received = () => lines.map((line) => JSON.parse(line)).filter(({ type }) => type === 'funds.received');
      await until(() => received().length > 0);
      plugin.child.kill();
      expect(await plugin.code).toBe(0);
      const data = {
        token,
        address: bravo.account,
        counterparty: alpha.account,
        amount: '75000000',
        reference: REFERENCE,
      };
      expect(JSON.parse(lines[0]!).cursor).toMatch(/^\w+-1-/);
      expect(received()).toMatchObject([{ data }]);
    },
  );

  test("bravo's statement shows the reference, and is reconciled", async () => {
    const args = ['statement', '--token', token, ...(await access())];
    const row = new RegExp(`credit +\\+75.00 tokens +75.00 tokens +${alpha.account} +${REFERENCE}\n`);
    const stdout = expect.stringMatching(row);
    await expect.poll(() => runPlugin(args), { timeout: 90_000 }).toMatchObject({ code: 0, stdout });
  });

  test('a lost cursor stops the plugin, and --resume catches up', async () => {
    const args = ['events', '--cursor-file', file('lost.json', '{"cursor":"00000000-9-1"}'), ...(await access())];
    const { code, stderr } = await runPlugin(args);
    expect(code, stderr).toBe(3);
    expect((await runPlugin([...args, /--resume=\S+/.exec(stderr)![0]])).stdout).toContain(REFERENCE);
  });
});
