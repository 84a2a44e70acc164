/**
 * The end-to-end demo (`npm run demo`; `npm run demo -- --down` removes it). It starts a cluster, the operator and a
 * consortium from one manifest. It then shows three users signing with one HSM account, a token transfer, a private
 * transaction, limited payments and refused access, and prints the commands for sending your own transaction
 * and the URL of the payments page.
 */

import { rm, writeFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { PAGE_PATH } from '@quorum-operator/common/contracts/gateway-paths.ts';
import type { Cluster, ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { findCluster } from '../cluster/find.ts';
import { inBackground } from '../cluster/in-background.ts';
import { openCluster, requestedProvider } from '../cluster/provider.ts';
import { requireKubernetesVersion, whyPoliciesAreNotEnforced } from './cluster-checks.ts';
import { curlCommand, inspectionCommands, proxyCommand, type Workstation, workstationFiles } from './commands.ts';
import { deployToken, showTransfers } from './contracts.ts';
import { buildNetworkImages, type Images, installedImages, installOperator, loadNetworkImages } from './install.ts';
import { applyExample, waitForGateway, waitReady } from './network.ts';
import { consoleOutput, type Output } from './output.ts';
import { startPage, stopPage } from './page.ts';
import { findParts, keepInstalled, partsNotice, refuseStandIns } from './parts.ts';
import { addPolicy, rejectWaitingRequests, showPayments } from './payments.ts';
import { tryUnauthorizedAccess } from './refusals.ts';
import { waitForRollout } from './rollout.ts';
import { payeeStatement, prepareInvoice } from './statement.ts';
import { checklistSummary, privateTransaction } from './tour.ts';
import { sendTransactions } from './transact.ts';
import type { Issuer } from './users.ts';
import { demoDirectory, prepareWorkstation } from './workstation.ts';

const usage = `npm run demo [-- options]
  --down               remove the demo's cluster, proxy and credentials
  --context NAME       use this kubeconfig context instead of creating a cluster
  --kubeconfig FILE    use this kubeconfig
  --registry PREFIX    push the images to this registry; required for an existing cluster other than kind
  --no-stand-ins       fail unless GoQuorum is real, and Tessera and Postgres are the official images
  --name NAME          name of the cluster to create (default: demo)
  --timeout SECONDS    how long to wait for the network to become Ready (default: 420)`;

const { values: options } = parseArgs({
  options: {
    down: { type: 'boolean', default: false },
    context: { type: 'string' },
    kubeconfig: { type: 'string' },
    registry: { type: 'string' },
    'no-stand-ins': { type: 'boolean', default: false },
    name: { type: 'string', default: 'demo' },
    timeout: { type: 'string', default: '420' },
    help: { type: 'boolean', default: false },
  },
});

/** Returns the address of the account. */
async function transact(cluster: Cluster, images: Images, issuer: Issuer, output: Output): Promise<string> {
  const receipts = await sendTransactions(cluster, images, issuer, [
    { user: 'alice', node: 'alpha-validator', count: 1 },
    { user: 'anton', node: 'alpha-member', count: 1 },
    { user: 'agnes', node: 'alpha-validator', count: 1 },
  ]);
  for (const { user, node, hash, block, nonce } of receipts) {
    output.line(`${user} through ${node}: nonce ${nonce}, block ${block}, ${hash}`);
  }
  const nonces = receipts.map(({ nonce }) => nonce).sort((a, b) => a - b);
  const senders = new Set(receipts.map(({ from }) => from));
  const contiguous = nonces.every((nonce, index) => index === 0 || nonce === (nonces[index - 1] as number) + 1);
  if (receipts.length !== 3 || senders.size !== 1 || !contiguous) {
    throw new Error(`expected three receipts from one account with contiguous nonces, got ${JSON.stringify(receipts)}`);
  }
  const [account] = [...senders] as [string];
  output.line(`all three were signed in the HSM by account ${account}`);
  return account;
}

const usesExistingCluster = options.context !== undefined || options.kubeconfig !== undefined;

function printNextSteps(workstation: Workstation, account: string, approvalUrl: string, output: Output): void {
  const down = `npm run demo -- --down${options.name === 'demo' ? '' : ` --name ${options.name}`}`;
  output.step('The network is running');
  output.block(
    [
      'Look around:',
      ...inspectionCommands(workstation).map((command) => `  ${command}`),
      `Stop the page, and remove the ${usesExistingCluster ? 'credentials' : 'cluster and the credentials'}:`,
      `  ${down}`,
      'To pay from your own application, follow docs/build.md.',
      '',
      'To send your own transaction, start the proxy. It prints a URL for any Ethereum tool:',
      '',
      `  ${proxyCommand(workstation)}`,
      '',
      'Then, in a second terminal:',
      '',
      `  ${curlCommand(workstation, account)}`,
      '',
      'A payment waits for your approval. Open the payments page as alice, and keep its URL secret:',
      '',
      `  ${approvalUrl}`,
    ].join('\n'),
  );
}

async function down(): Promise<void> {
  const output = consoleOutput();
  const directory = demoDirectory(options.name);
  await stopPage(directory);
  await rm(directory, { recursive: true, force: true });
  output.line(`no credentials remain in ${directory}`);
  if (usesExistingCluster) {
    throw new Error(
      '--down only removes clusters that the demo created. To clean up your own cluster, use kubectl delete and helm uninstall.',
    );
  }
  const cluster = await findCluster(options.name);
  if (cluster === undefined) return output.line(`cluster ${options.name} does not exist`);
  await cluster.down();
  output.line(`removed cluster ${options.name}`);
}

async function up(): Promise<void> {
  const output = consoleOutput();
  if (!(Number(options.timeout) > 0))
    throw new Error(`--timeout ${options.timeout}: must be a positive number of seconds`);
  const directory = demoDirectory(options.name);
  const { name, context, kubeconfig, registry } = options;
  const log = output.line;
  const preload = Promise.withResolvers<ImageFile[]>();
  const open = async (images?: Promise<ImageFile[]>): Promise<Cluster> => {
    const cluster = await openCluster({ name, context, kubeconfig, prefer: requestedProvider(), images, log });
    await requireKubernetesVersion(cluster);
    return cluster;
  };
  const running = usesExistingCluster || (await findCluster(name)) ? await open() : undefined;
  // Creating a cluster takes longest, so start now, unless --no-stand-ins may still abort the demo.
  const opening = running ?? (options['no-stand-ins'] ? undefined : inBackground(open(preload.promise)));
  const found = await findParts(log);
  const parts = running ? keepInstalled(found, await installedImages(running)) : found;
  for (const notice of partsNotice(parts, found)) log(notice);
  if (options['no-stand-ins']) refuseStandIns(parts);

  output.step('1. A cluster and the images');
  const building = buildNetworkImages(parts, log, { cluster: running }).then((built) => {
    preload.resolve(built.map(({ image, file }) => ({ name: image, file })));
    return built;
  });
  const [cluster, built] = await Promise.all([opening ?? open(), building]);

  output.step('2. The operator');
  const images = await loadNetworkImages(cluster, built, parts, log, registry);
  await installOperator(cluster, images, parts);
  output.line('the operator is installed with Helm and is ready');

  output.step('3. examples/consortium.yaml: four organizations, six nodes, two HSM signers');
  const issuers = await applyExample(cluster);

  output.step('4. Waiting for all resources to be Ready');
  const timeout = Number(options.timeout);
  if (running) await waitForRollout(cluster, images, log, timeout);
  // Enrolment needs only a gateway, so it runs while the validators agree on their first block.
  const workstation = inBackground(
    waitForGateway(cluster, 'alpha', 'alpha-member', timeout).then(() =>
      prepareWorkstation(cluster, images, issuers.get('alpha') as Issuer, directory, ['anton', 'agnes']),
    ),
  );
  const page = inBackground(workstation.then(startPage));
  await waitReady(cluster, output, timeout);

  output.step('5. Three users of alpha, one HSM account, two nodes');
  await tour(cluster, images, issuers, await workstation, page, output);
}

/** Steps that wait for blocks or pods run concurrently where they can, and are printed in order. */
async function tour(
  cluster: Cluster,
  images: Images,
  issuers: Map<string, Issuer>,
  workstation: Workstation,
  page: Promise<string>,
  output: Output,
): Promise<void> {
  const alpha = issuers.get('alpha') as Issuer;
  const account = await transact(cluster, images, alpha, output);
  const proxy = (await page).slice(0, -PAGE_PATH.length);

  output.step('6. A checked token transfer, through kubectl quorum proxy');
  const deployed = inBackground(deployToken(proxy, account));
  const privately = inBackground(privateTransaction(cluster, workstation, issuers, proxy, account));
  const attempts = inBackground(tryUnauthorizedAccess(cluster, images, 'alpha', 'alpha-member'));
  await rejectWaitingRequests(proxy);
  const { contractAddress: token } = await deployed;
  await writeFile(workstationFiles(workstation.directory).erc20, `${token}\n`, { mode: 0o600 });
  const transferred = inBackground(showTransfers(proxy, token, output.line));
  const invoice = await prepareInvoice(cluster, token);
  await Promise.all([transferred, addPolicy(cluster, token, invoice.payee)]);

  output.step('7. A private transaction');
  for (const line of await privately) output.line(line);

  output.step('8. Payments under a limit and a second approval, with kubectl quorum pay');
  const waiting = await showPayments(cluster, images, workstation, alpha, invoice, output.line);
  const checklist = inBackground(checklistSummary(workstation));
  output.line('bravo runs kubectl quorum statement:');
  const statement = await payeeStatement(workstation, issuers.get('bravo') as Issuer, invoice);
  for (const line of statement.split('\n').filter(Boolean)) output.line(`  ${line}`);

  output.step('9. Unauthorized access attempts');
  const refusals = await attempts;
  for (const { attempt, refused, response } of refusals) {
    output.line(refused ? `refused: ${attempt}` : `NOT REFUSED: ${attempt}: ${response}`);
  }

  output.step('10. The security checklist');
  output.line(await checklist);

  printNextSteps(workstation, account, `${await page}#/approvals/${waiting}`, output);
  if (refusals.every(({ refused }) => refused)) return;
  const cause = refusals.some(({ bypassedPolicy }) => bypassedPolicy)
    ? ` ${await whyPoliciesAreNotEnforced(cluster)}`
    : '';
  throw new Error(`an unauthorized access attempt was not refused (step 9).${cause}`);
}

if (options.help) console.log(usage);
else {
  await (options.down ? down() : up()).catch((error: Error) => {
    console.error(`demo: ${error.message}`);
    // A build or a cluster start may still be running. The next run continues or repeats it.
    process.exit(1);
  });
}
