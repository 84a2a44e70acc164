/** Follows docs/production.md: runs the page's commands and performs its manual steps. */
import { cp, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { quote } from '@quorum-operator/tools/demo/commands.ts';
import { CONSORTIUM, loginKey, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import type { Output } from '@quorum-operator/tools/demo/output.ts';
import { createIssuer } from '@quorum-operator/tools/demo/users.ts';
import { blocksUnder, commandsUnder, sectionOf } from '../docs/page.ts';
import { shell, withProxy } from '../docs/quick-start.ts';
import { PROGRAM } from './kubectl-quorum.ts';
import { addDatabase, trustClients } from './payload-database.ts';
import { addAttestations, addTenantValues, fillInExample } from './production.ts';
import { handOver, type Platform } from './production-platform.ts';

const PAGE = 'production.md';
const FILL_IN = '2. Fill in the settings';

/** The user's home directory. It is removed with the cluster. */
const homeOf = (cluster: Cluster) => join(clusterDirectory(cluster.name), 'home');

/**
 * The guide requires a Postgres server per organization, and a bucket outside the cluster. Here one server stands in for
 * all, and the bucket is in the cluster. The checklist reports both.
 */
const STAND_IN_CONTROLS = ['tessera.single-tenancy', 'tessera.key-backup'];

/** Runs steps 1 to 8, and throws if a command fails. */
export async function followGuide(platform: Platform, output: Output): Promise<void> {
  const { cluster, images, bucket, organizations } = platform;
  const copy = join(homeOf(cluster), 'quorum-production');
  const step = async (heading: string) => {
    output.line(heading);
    await runStep(cluster, heading);
  };
  await prepareHome(homeOf(cluster));
  await runCommands(cluster, commandsUnder(PAGE, '1. Copy the example'));
  await fillInExample(copy, images, organizations);
  for (const { name, directory } of organizations) await cp(directory, join(copy, name), { recursive: true });
  await step('3. Install the operator');
  await step('4. Install the network');
  const databases = [...sectionOf(PAGE, '5. Create the databases').matchAll(/(?<=`)([a-z]+)_(?:signer|tessera)(?=`)/g)];
  if (databases.length === 0) throw new Error(`docs/${PAGE} names no database in step 5`);
  for (const [database, organization] of databases) {
    await trustClients(cluster, await readFile(join(copy, organization!, 'organization-ca.crt'), 'utf8'));
    await addDatabase(cluster, database);
  }
  for (const { name } of organizations) await bucket.trustIn(organizationNamespace(name));
  await step('6. Start the organizations');
  await step('7. Take the first backups');
  await addAttestations(copy, STAND_IN_CONTROLS);
  await step('8. Add your attestations');
}

/** Adds the tenant echo as docs/tenants.md describes it for Production, at a new member of bravo. */
export async function addTenant(platform: Platform): Promise<void> {
  const { cluster, bucket } = platform;
  const file = (name: string): string => join(homeOf(cluster), 'quorum-production', name);
  const facts = await handOver(platform, 'echo', await readFile(file('bravo/database-ca.crt'), 'utf8'));
  await cp(facts.directory, file('echo'), { recursive: true });
  await addTenantValues(file('.'), facts);

  const step = (heading: string, organizations: string): Promise<string> =>
    runCommands(
      cluster,
      commandsUnder(PAGE, FILL_IN) +
        commandsUnder(PAGE, heading).replaceAll('alpha bravo charlie delta', organizations),
    );
  await step('4. Install the network', 'echo');
  await trustClients(cluster, await readFile(file('echo/organization-ca.crt'), 'utf8'));
  await addDatabase(cluster, 'echo_signer');
  await bucket.trustIn(organizationNamespace('echo'));
  await step('6. Start the organizations', 'echo');
  await step('7. Take the first backups', 'bravo echo');
}

/** Runs the commands under a heading in a new shell, and returns their stdout. */
export function runStep(cluster: Cluster, heading: string): Promise<string> {
  return runCommands(cluster, commandsUnder(PAGE, FILL_IN) + commandsUnder(PAGE, heading));
}

/** Runs steps 10 and 11, and returns what the second terminal prints. */
export async function sendFirstTransaction(cluster: Cluster): Promise<string> {
  const directory = join(homeOf(cluster), 'quorum-production', 'alpha');
  const issuer = await createIssuer(CONSORTIUM, 'alpha', await loginKey(cluster, 'alpha'));
  await writeFile(join(directory, 'admin.jwt'), await issuer.token('admin', 'signer:admin rpc://eth_*'));
  await writeFile(join(directory, 'password'), 'test-only password\n');
  const settings = commandsUnder(PAGE, FILL_IN);
  // The optional `pin rotate` is left out: each gateway has its own copy of the stand-in HSM's tokens.
  const [init] = blocksUnder(PAGE, '10. Create the first administrator', 'sh');
  const [proxy, send] = blocksUnder(PAGE, '11. Send a transaction', 'sh');
  await runCommands(cluster, settings + init);
  let printed = '';
  const secondTerminal = async () => {
    printed = await runCommands(cluster, send!);
  };
  await withProxy(settings + proxy, secondTerminal, environmentOf(cluster));
  return printed;
}

function runCommands(cluster: Cluster, script: string): Promise<string> {
  return shell(script, environmentOf(cluster));
}

function environmentOf(cluster: Cluster): NodeJS.ProcessEnv {
  const HOME = homeOf(cluster);
  return { HOME, PATH: [join(HOME, 'bin'), process.env.PATH].join(delimiter), KUBECONFIG: cluster.kubeconfig };
}

async function prepareHome(home: string): Promise<void> {
  const bin = join(home, 'bin');
  await rm(home, { recursive: true, force: true });
  await mkdir(bin, { recursive: true, mode: 0o700 });
  const programs = await ensurePrograms(['kubectl', 'helm'], () => undefined);
  for (const [name, path] of Object.entries(programs)) await symlink(path, join(bin, name));
  const plugin = `#!/bin/sh\nexec ${quote(process.execPath)} ${quote(PROGRAM)} "$@"\n`;
  await writeFile(join(bin, 'kubectl-quorum'), plugin, { mode: 0o700 });
}
