/** Runs every command of docs/quick-start.md. Uses its own demo name, so that a user's demo is untouched. */
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { canProvide } from '@quorum-operator/common/test/programs/tools.ts';
import { findCluster } from '@quorum-operator/tools/cluster/find.ts';
import { kindObstacle } from '@quorum-operator/tools/cluster/kind.ts';
import { localObstacle } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { requestedProvider } from '@quorum-operator/tools/cluster/provider.ts';
import { workstationFiles } from '@quorum-operator/tools/demo/commands.ts';
import { installedImages } from '@quorum-operator/tools/demo/install.ts';
import { demoDirectory } from '@quorum-operator/tools/demo/workstation.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { expectBuildWalkPays, expectChainReads } from '../src/docs/build.ts';
import { commandsUnder } from '../src/docs/page.ts';
import {
  expectMined,
  expectPageSends,
  NEW_SHELL,
  pageCommands,
  shell,
  USER_PATH,
  withProxy,
} from '../src/docs/quick-start.ts';
import { stepsOf } from '../src/docs/steps.ts';

const isNightly = process.env.QUORUM_NIGHTLY === '1';
const hasKind = isNightly && (await kindObstacle()) === undefined && (await canProvide('kind', 'kubectl', 'helm'));
const hasLocal = isNightly && localObstacle() === undefined && requestedProvider() !== 'kind';
const options = { timeout: 600_000 };

describe.skipIf(!hasLocal)('the quick start (QUORUM_NIGHTLY=1, root on Linux)', options, () => quickStart('local'));
describe.skipIf(!hasKind)('the quick start on kind (QUORUM_NIGHTLY=1, Docker)', options, () => quickStart('kind'));

function quickStart(provider: 'local' | 'kind'): void {
  const NAME = `quick-start-${provider}`;
  const workstation = { directory: demoDirectory(NAME), kubeconfig: join(clusterDirectory(NAME), 'kubeconfig') };
  const files = workstationFiles(workstation.directory);
  let printed: string;

  /** Runs the page's `npm run demo` command with the test's demo name. */
  const demo = (heading: string, env: NodeJS.ProcessEnv = {}) =>
    shell(pageCommands(heading).replace(/^npm run demo( --(?= ))?/, `npm run demo -- --name ${NAME}`), {
      ...process.env,
      PATH: USER_PATH,
      QUORUM_E2E_PROVIDER: provider,
      ...env,
    });

  beforeAll(async () => {
    printed = await demo('Run the demo');
    console.log(printed);
  }, 3_600_000);
  afterAll(() => demo('Remove the demo'));

  test('the demo shows a transfer, a private transaction and the checklist, and one progress line', async () => {
    expect((await findCluster(NAME))?.kind).toBe(provider);
    expect(printed).toContain('transfer of 12.50 EURT: mined');
    expect(printed).toMatch(/refused .*maxPerTransaction.*\n.*waits for approval.*\n.*alice approves: mined/);
    expect(printed).toMatch(/credit +\+75.00 EURT +75.00 EURT +0x\w+ +invoice-/);
    expect(printed).toContain("bravo reads alpha's balance: 1,000.00 EURT");
    expect(printed).toMatch(/\d+ controls pass, 0 fail/);
    expect(printed.match(/Ready: .*/g)).toEqual([expect.stringMatching(/ 11\/11$/)]);
  });

  test('docs/build.md can be followed twice with curl and jq, the second time in zsh if the host has it', async () => {
    const token = (await readFile(files.erc20, 'utf8')).trim();
    const payee = /Account default \((0x\w+)\)/.exec(printed)![1]!;
    const shells = ['bash', (await findProgram('zsh')) ?? 'bash'];
    await withProxy(pageCommands('Start the proxy', workstation), (url) =>
      expectBuildWalkPays(workstation, url, { token, payee }, shells),
    );
  });

  test("docs/json-rpc.md reads the token's logs and polls a filter", () =>
    withProxy(pageCommands('Start the proxy', workstation), () => expectChainReads(workstation)));

  test('docs/connections.md finds two ready gateways', async () => {
    const [step] = stepsOf('connections.md');
    const env = { ...NEW_SHELL, PATH: `${workstation.directory}/bin:${USER_PATH}`, KUBECONFIG: workstation.kubeconfig };
    expect(await shell(step!.command, env)).toBe(step!.shown.trim());
  });

  test('the demo ends with the URL of a page whose user can approve the one waiting request', async () => {
    const page = new URL(printed.trim().split(/\s+/).at(-1)!);
    const id = page.hash.split('/').at(-1);
    const rest = async (path: string, init?: RequestInit) => (await fetch(new URL(`../v1/${path}`, page), init)).json();
    expect(await (await fetch(page)).text()).toContain('src="main.js"');
    expect(await rest('approvals?state=pending')).toMatchObject({ approvals: [{ id, recipientName: 'Bravo Ltd' }] });
    expect(await rest(`approvals/${id}/approve`, { method: 'POST', body: '{"wait":60}' })).toMatchObject({
      state: 'mined',
    });
  });

  test('the commands that the demo prints send a transaction', async () => {
    const [proxy, , curl] = printed.trim().split(/\n+/).slice(-5) as [string, string, string];
    await withProxy(proxy, async (url) => {
      await expectMined(curl, url);
      for (const file of [files.login, files.password, files.url]) expect((await stat(file)).mode & 0o777).toBe(0o600);
    });
  });

  test("the page's commands send transactions", async () => {
    await withProxy(pageCommands('Start the proxy', workstation), (url) => expectPageSends(url, workstation));
  });

  test("the demo's token has the scopes for the manual's other examples", async () => {
    const run = (...commands: string[]) =>
      shell(
        [`DEMO=${workstation.directory}`, pageCommands('Use the rest of the manual', workstation), ...commands].join(
          '\n',
        ),
      );
    const signer = '--signer alpha-signer -n demo-alpha --token-file token';
    const output = await run(
      commandsUnder('logging.md', 'Query the ledger'),
      `kubectl quorum checklist demo -o html --to checklist.html --sign ${signer}`,
      `kubectl quorum signer invite amir ${signer} --password-file password --code-file amir.code`,
    );
    expect(output.toLowerCase()).toContain(/account (0x\w{40})/.exec(printed)?.[1]?.toLowerCase());
    for (const file of ['checklist.html', 'amir.code'])
      expect(existsSync(join(workstation.directory, file))).toBe(true);
  });

  test('a second run without GOQUORUM_BIN keeps the images of GoQuorum, Tessera and Postgres', async () => {
    const cluster = (await findCluster(NAME))!;
    const before = await installedImages(cluster);
    await demo('Run the demo', { GOQUORUM_BIN: '' });
    expect(await installedImages(cluster)).toEqual(before);
  });

  test("the page's commands show the network and then remove it", async () => {
    const script = [
      `DEMO=${workstation.directory}`,
      ...['Look around', 'Remove the network'].map((heading) => pageCommands(heading, workstation)),
    ];
    const output = await shell(script.join('\n'));
    expect(output).toContain('controls pass');
    expect(output).toContain('"delta-validator" deleted');
  });

  test('--down removes the cluster and the credentials', async () => {
    await demo('Remove the demo');
    expect(await findCluster(NAME)).toBeUndefined();
    expect(existsSync(workstation.directory)).toBe(false);
  });
}
