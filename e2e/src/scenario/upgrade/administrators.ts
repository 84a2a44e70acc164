/** A signer's two administrators, who use `kubectl quorum`. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { ADMIN_SCOPE, type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { pluginJson } from '../kubectl-quorum.ts';
import type { Payer } from '../payer.ts';
import { signerOf } from './network.ts';

/** Adele deploys and pays, and Boris approves. */
const ROLES = { adele: ['developer', 'payer', 'minter'], boris: ['approver'] } as const;
type Name = keyof typeof ROLES;

export interface Administrators {
  readonly organization: string;
  /** Holds their JWTs and passwords, and the files that they pay. */
  readonly folder: string;
  /** Adele. */
  readonly payer: Payer;
  /** Adds the user's credentials and the signer's namespace to a command's arguments. */
  flags(user: Name, ...args: string[]): string[];
  /** Runs a command of the plugin with the given main file. Throws if it fails. */
  run(user: Name, plugin: string, ...args: string[]): Promise<void>;
  /** Like `run`, but returns the JSON output, also for a refusal. */
  json<T = object>(user: Name, plugin: string, ...args: string[]): Promise<T>;
}

const passwordOf = (user: string): string => `test-only password of ${user}`;

function passwordFlag([command, subcommand]: readonly string[]): string | undefined {
  if (command === 'events') return undefined;
  return subcommand === 'init' || subcommand === 'enrol' ? '--new-password-file' : '--password-file';
}

/** Writes the administrators' credentials to a new folder in `parent`. The signer does not know them yet. */
export async function createAdministrators(cluster: Cluster, issuer: Issuer, parent: string): Promise<Administrators> {
  const { organization } = issuer;
  const [namespace, folder] = [organizationNamespace(organization), join(parent, organization)];
  const jwt = (user: Name): Promise<string> => issuer.token(user, `${USER_SCOPE} ${ADMIN_SCOPE}`, 7_200, ROLES[user]);
  await mkdir(folder);
  for (const user of ['adele', 'boris'] as const) {
    await writeFile(join(folder, `${user}.jwt`), await jwt(user), { mode: 0o600 });
    await writeFile(join(folder, user), passwordOf(user), { mode: 0o600 });
  }
  const flags: Administrators['flags'] = (user, ...args) => {
    const password = passwordFlag(args);
    return [
      ...args,
      ...['-n', namespace, '--kubeconfig', cluster.kubeconfig, '--token-file', join(folder, `${user}.jwt`)],
      ...(password === undefined ? [] : [password, join(folder, user)]),
    ];
  };
  return {
    organization,
    folder,
    payer: { namespace, signer: signerOf(organization), password: passwordOf('adele'), jwt: () => jwt('adele') },
    flags,
    run: async (user, plugin, ...args) => void (await run(process.execPath, [plugin, ...flags(user, ...args)])),
    json: (user, plugin, ...args) => pluginJson(plugin, flags(user, ...args)),
  };
}
