/** Follows docs/production.md: runs the page's commands and performs its manual steps. */
import { appendFile, cp, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { REGION } from '@quorum-operator/tools/cluster/local/layout.ts';
import { quote } from '@quorum-operator/tools/demo/commands.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM, loginKey } from '@quorum-operator/tools/demo/network.ts';
import type { Output } from '@quorum-operator/tools/demo/output.ts';
import { createIssuer } from '@quorum-operator/tools/demo/users.ts';
import { blocksUnder, commandsUnder, sectionOf } from '../docs/page.ts';
import { shell, withProxy } from '../docs/quick-start.ts';
import { PROGRAM } from './kubectl-quorum.ts';
import { addDatabase, resizeDatabase, trustClients } from './payload-database.ts';
import { fillInNetwork, fillInOrganization } from './production.ts';
import { handOver, type Platform } from './production-platform.ts';

const PAGE = 'production.md';
const FILL_IN = '2. Fill in the settings';

/** The user's home directory. It is removed with the cluster. */
const homeOf = (cluster: Cluster) => join(clusterDirectory(cluster.name), 'home');

/** Runs steps 1 to 8, and throws if a command fails. */
export async function followGuide({ cluster, images, organizations }: Platform, output: Output): Promise<void> {
  const copy = join(homeOf(cluster), 'quorum-production');
  const step = async (heading: string) => {
    output.line(heading);
    await runStep(cluster, heading);
  };
  await prepareHome(homeOf(cluster));
  await runCommands(cluster, commandsUnder(PAGE, '1. Copy the example'));
  await fillInNetwork(copy, images);
  for (const { name, directory, ...facts } of organizations) {
    await cp(directory, join(copy, name), { recursive: true });
    await fillInOrganization(join(copy, name, 'organization.env'), name, facts);
  }
  await step('3. Install the operator');
  await step('4. Create the Consortium');
  const databases = [...sectionOf(PAGE, '5. Create the databases').matchAll(/(?<=`)([a-z]+)_(?:signer|tessera)(?=`)/g)];
  if (databases.length === 0) throw new Error(`docs/${PAGE} names no database in step 5`);
  for (const [database, organization] of databases) {
    await trustClients(cluster, await readFile(join(copy, organization!, 'organization-ca.crt'), 'utf8'));
    await addDatabase(cluster, database);
  }
  await step('6. Start the organizations');
  await step('7. Take the first backups');
  await step('8. Add your attestations');
  await attestSharedDatabaseServer(cluster);
}

/** Adds the tenant echo as docs/tenants.md describes it for Production, at a new member of bravo. */
export async function addTenant(cluster: Cluster): Promise<void> {
  const file = (name: string): string => join(homeOf(cluster), 'quorum-production', name);
  const { directory, ...facts } = await handOver(
    cluster,
    'echo',
    await readFile(file('bravo/database-ca.crt'), 'utf8'),
  );
  await cp(directory, file('echo'), { recursive: true });
  await cp(join(repository, 'examples/production/organization.env'), file('echo/organization.env'));
  await fillInOrganization(file('echo/organization.env'), 'echo', facts);

  // Every Kubernetes node can have less than one CPU left.
  const small = { cpu: '250m', memory: '1Gi' };
  const resources = { requests: small, limits: small };
  const { apiVersion, kind, metadata, spec } = await getJson<QuorumNode>(cluster, [
    'quorumnode/bravo-validator',
    '-n',
    `${CONSORTIUM}-bravo`,
  ]);
  const member = {
    ...spec,
    role: 'Member',
    tenants: { organizations: ['echo'] },
    resources,
    gateway: { resources },
  };
  const [signer, , ...backup] = (await readFile(file('4-organization.yaml'), 'utf8')).split('---\n');
  const host = '  host: { organization: bravo }\n';
  await writeFile(file('4-organization.yaml'), [signer + host, ...backup].join('---\n'));
  await appendFile(
    file('3-consortium.yaml'),
    `    - { name: echo, jurisdictions: [${REGION}], privacyPolicy: 'https://echo.example/privacy' }\n`,
  );

  const step = (heading: string, organizations = 'echo'): Promise<string> =>
    runCommands(
      cluster,
      commandsUnder(PAGE, FILL_IN) +
        commandsUnder(PAGE, heading).replaceAll('alpha bravo charlie delta', organizations),
    );
  // The new member can start beside the shared database, and leave it too little CPU to accept connections.
  await resizeDatabase(cluster, small.cpu);
  await step('4. Create the Consortium');
  await trustClients(cluster, await readFile(file('echo/organization-ca.crt'), 'utf8'));
  await addDatabase(cluster, 'echo_signer');
  await applyManifests(cluster, [
    { apiVersion, kind, metadata: { name: 'bravo-member', namespace: metadata.namespace }, spec: member },
  ]);
  await step('6. Start the organizations');
  // Volumes are local here, and the new member can take most of the Kubernetes node that has bravo's backups.
  const patch = JSON.stringify({ spec: { resources: { requests: { cpu: small.cpu } } } });
  await cluster.kubectl(['patch', 'quorumbackup/nightly', '-n', metadata.namespace, '--type=merge', '-p', patch]);
  await step('7. Take the first backups', 'bravo echo');
}

/** The guide requires a Postgres server per organization. Here one stands in for all, which the checklist reports. */
async function attestSharedDatabaseServer(cluster: Cluster): Promise<void> {
  const { spec } = JSON.parse((await cluster.kubectl(['get', 'consortium', CONSORTIUM, '-o', 'json'])).stdout);
  const value = { ...spec.attestations[0], control: 'tessera.single-tenancy' };
  const patch = [{ op: 'add', path: '/spec/attestations/-', value }];
  await cluster.kubectl(['patch', 'consortium', CONSORTIUM, '--type=json', '-p', JSON.stringify(patch)]);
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
