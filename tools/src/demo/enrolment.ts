import { randomBytes } from 'node:crypto';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, type Images, imageOf } from './install.ts';
import { jsonLines, removeJobs, runJobs } from './jobs.ts';
import { CLIENT_NAMESPACE, doorUrl, organizationCa, organizationNamespace } from './network.ts';
import { ADMIN_SCOPE, type Issuer, USER_SCOPE } from './users.ts';

/** Who begins an organization in the demo, and invites the others. */
export const ADMINISTRATOR = 'adele';

/** Of this process, so that scenarios which send often enrol once. */
const enrolled = new Set<string>();

/**
 * Makes users of the organization's signer: the first one begins with the account token's PIN, and invites
 * the others. Passwords are in a Secret in the clients' namespace, in place of people's heads.
 * @param signer name of the HsmSigner; absent: the organization's of the example
 * @param administrators the users who are invited as administrators
 * @returns each user's password
 */
export async function enrolUsers(
  cluster: Cluster,
  images: Images,
  issuer: Issuer,
  node: string,
  users: readonly string[],
  signer = `${issuer.organization}-signer`,
  administrators: readonly string[] = [],
): Promise<Map<string, string>> {
  const { organization } = issuer;
  const namespace = organizationNamespace(organization);
  const all = [ADMINISTRATOR, ...new Set(users)];
  const passwords = await passwordsOf(cluster, organization, all);
  const name = (user: string) => `${cluster.name} ${organization} ${signer} ${user}`;
  if (all.every((user) => enrolled.has(name(user)))) return passwords;
  const people = await Promise.all(
    all.map(async (subject) => ({
      issuer: issuer.issuer,
      subject,
      token: await issuer.token(subject, subject === ADMINISTRATOR ? `${USER_SCOPE} ${ADMIN_SCOPE}` : USER_SCOPE),
      password: passwords.get(subject),
      role: administrators.includes(subject) ? 'administrator' : undefined,
    })),
  );
  const job = {
    name: `enrol-${signer}`,
    namespace: CLIENT_NAMESPACE,
    image: imageOf(images, 'fixture-client'),
    args: ['enrol'],
    env: {
      URL: doorUrl(organization, node),
      PIN_FILE: '/run/client/pin',
      USERS_FILE: '/run/client/users.json',
      NODE_EXTRA_CA_CERTS: '/run/client/ca.crt',
    },
    files: {
      'users.json': JSON.stringify(people),
      pin: await secretValue(cluster, await pinSecret(cluster, namespace, signer), namespace, 'account-pin'),
      'ca.crt': await organizationCa(cluster, organization),
    },
  };
  const [result] = await runJobs(cluster, [job]);
  if (result?.succeeded !== true || jsonLines(result.log).at(-1)?.done !== true) {
    throw new Error(`users of ${organization} could not be enrolled through ${node}:\n${result?.log}`);
  }
  // its Secret has the PIN in it
  await removeJobs(cluster, [job]);
  for (const user of all) enrolled.add(name(user));
  return passwords;
}

/** Passwords as they are kept, with one made for whoever has none yet. */
async function passwordsOf(
  cluster: Cluster,
  organization: string,
  users: readonly string[],
): Promise<Map<string, string>> {
  const name = `passwords-${organization}`;
  const kept = await secretValue(cluster, name, CLIENT_NAMESPACE, 'passwords');
  const passwords = new Map<string, string>(Object.entries(kept === '' ? {} : JSON.parse(kept)));
  const missing = users.filter((user) => !passwords.has(user));
  for (const user of missing) passwords.set(user, randomBytes(18).toString('base64url'));
  if (missing.length > 0) {
    const metadata = { name, namespace: CLIENT_NAMESPACE };
    const text = JSON.stringify(Object.fromEntries(passwords));
    await applyManifests(cluster, [{ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { passwords: text } }]);
  }
  return passwords;
}

/** Name of the Secret with a signer's PINs: the organization's own, or the one that the operator made. */
async function pinSecret(cluster: Cluster, namespace: string, signer: string): Promise<string> {
  const path = 'jsonpath={.spec.token.pinSecretRef.name}';
  const { stdout } = await cluster.kubectl(['get', 'hsmsigner', signer, '-n', namespace, '-o', path]);
  return stdout || `${signer}-pin`;
}

/** A value of a Secret, empty when there is none. */
async function secretValue(cluster: Cluster, name: string, namespace: string, key: string): Promise<string> {
  const path = `jsonpath={.data.${key.replaceAll('.', '\\.')}}`;
  const { stdout } = await cluster.kubectl(['get', 'secret', name, '-n', namespace, '--ignore-not-found', '-o', path]);
  return Buffer.from(stdout, 'base64').toString('utf8');
}
