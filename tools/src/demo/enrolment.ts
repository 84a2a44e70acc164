import { randomBytes } from 'node:crypto';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '../cluster/kubectl.ts';
import { applyManifests, type Images, imageOf } from './install.ts';
import { jsonLines, removeJobs, runJobs } from './jobs.ts';
import { CLIENT_NAMESPACE, gatewayUrl, organizationCa, organizationNamespace } from './network.ts';
import { ADMIN_SCOPE, type Issuer, USER_SCOPE } from './users.ts';

/** The user who bootstraps an organization in the demo and invites the others. */
export const ADMINISTRATOR = 'adele';

/** Users that this process has enrolled, so that repeated sends skip the enrolment Job. */
const enrolled = new Set<string>();

/**
 * Enrols users at the organization's signer. The administrator bootstraps with the account token's PIN and invites the
 * others. Passwords are stored in a Secret in the clients' namespace.
 * @param signer name of the HsmSigner; defaults to the organization's signer in the example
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
  const passwords = await ensurePasswords(cluster, organization, all);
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
      URL: gatewayUrl(organization, node),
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
  // The Job's Secret contains the PIN.
  await removeJobs(cluster, [job]);
  for (const user of all) enrolled.add(name(user));
  return passwords;
}

async function ensurePasswords(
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
    await applyManifests(cluster, [
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { passwords: text } } satisfies Secret,
    ]);
  }
  return passwords;
}

/** The Secret in the signer's spec, or else the one that the operator generated. */
async function pinSecret(cluster: Cluster, namespace: string, signer: string): Promise<string> {
  const stdout = await getField(cluster, ['hsmsigner', signer, '-n', namespace], '{.spec.token.pinSecretRef.name}');
  return stdout || `${signer}-pin`;
}

/** A missing Secret or key gives an empty string. */
async function secretValue(cluster: Cluster, name: string, namespace: string, key: string): Promise<string> {
  const path = `{.data.${key.replaceAll('.', '\\.')}}`;
  const stdout = await getField(cluster, ['secret', name, '-n', namespace, '--ignore-not-found'], path);
  return Buffer.from(stdout, 'base64').toString('utf8');
}
