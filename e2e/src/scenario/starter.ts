/** The user of the quick start's network (examples/one-signer.yaml), who goes on with the rest of the manual. */
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { expect, vi } from 'vitest';
import { shell, userEnvironment } from '../docs/quick-start.ts';
import type { Payer } from './payer.ts';
import { namespaceOf, type SmallNetwork } from './small-network.ts';

export const STARTER: SmallNetwork = { name: 'starter', organization: 'alpha' };
export const NAMESPACE = namespaceOf(STARTER);

/** The namespace of each user's ServiceAccount, which is named default. */
const USERS = { admin: NAMESPACE, clerk: 'default' } as const;
export type User = keyof typeof USERS;

export const subjectOf = (user: User): string => `system:serviceaccount:${USERS[user]}:default`;

/** The command that prints a user's JWT. */
export const loginCommand = (user: User): string =>
  `kubectl create token default -n ${USERS[user]} --audience quorum-operator:starter:alpha`;

/** Replaces the names of the demo, which the manual uses, with those of the quick start. */
export function withStarterNames(text: string): string {
  return text.replace(/\bdemo\b/g, STARTER.name).replace(/\balpha-(signer|validator|member)\b/g, '$1');
}

/** The user's files are in the cluster's directory, so that a later run can go on in a kept cluster. */
export class Starter {
  readonly env: NodeJS.ProcessEnv;
  /** The quick start's ~/quorum-starter. */
  readonly folder: string;
  readonly #cluster: Cluster;

  private constructor(cluster: Cluster, env: NodeJS.ProcessEnv) {
    this.#cluster = cluster;
    this.env = env;
    this.folder = join(env.HOME!, 'quorum-starter');
  }

  static async open(cluster: Cluster): Promise<Starter> {
    const home = join(clusterDirectory(cluster.name), 'starter-home');
    await mkdir(home, { recursive: true, mode: 0o700 });
    return new Starter(cluster, await userEnvironment(cluster, home));
  }

  /** Runs commands in `folder`, after writing each `<user>.jwt` that they name. Returns their output. */
  async run(script: string): Promise<string> {
    const logins = (Object.keys(USERS) as User[])
      .filter((user) => script.includes(`${user}.jwt`))
      .map((user) => `${loginCommand(user)} > ${user}.jwt`);
    return shell(['cd ~/quorum-starter', ...logins, withStarterNames(script)].join('\n'), this.env);
  }

  /** Runs a command of the plugin as the administrator. */
  admin(command: string): Promise<string> {
    return this.run(`kubectl quorum ${command} -n ${NAMESPACE} --token-file admin.jwt`);
  }

  async read(file: string): Promise<string> {
    return (await readFile(join(this.folder, file), 'utf8')).trim();
  }

  async payer(user: User): Promise<Payer> {
    return {
      namespace: NAMESPACE,
      signer: 'signer',
      password: await this.read(user === 'admin' ? 'password' : `${user}-password`),
      jwt: () => shell(loginCommand(user), this.env),
    };
  }

  /** Runs plain `kubectl apply`. */
  async apply(...manifests: object[]): Promise<void> {
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests });
    await this.#cluster.kubectl(['apply', '-f', '-'], { input });
  }

  /** The manifest that the user applied last, without the server's defaults. */
  async manifest<T extends { spec: object }>(object: string): Promise<T> {
    const command = ['apply', 'view-last-applied', object, '-n', NAMESPACE, '-o', 'json'];
    return JSON.parse((await this.#cluster.kubectl(command)).stdout);
  }

  /** Replaces fields in the spec of the user's manifest, and applies it. `undefined` removes a field. */
  async edit(object: string, fields: object): Promise<void> {
    const manifest = await this.manifest(object);
    await this.apply({ ...manifest, spec: { ...manifest.spec, ...fields } });
  }

  get<T>(object: string): Promise<T> {
    return getJson<T>(this.#cluster, [object, '-n', NAMESPACE]);
  }

  /** Waits for a condition of the object's current generation. A timeout shows the last condition. */
  async reports(object: string, type: string, expected: Partial<Condition>, seconds = 300): Promise<void> {
    type Resource = { metadata: { generation: number }; status?: { conditions?: Condition[] } };
    const condition = async () => {
      const { metadata, status } = await this.get<Resource>(object);
      const found = status?.conditions?.find((each) => each.type === type);
      expect(found, `${object}: ${JSON.stringify(found)}`).toMatchObject({
        ...expected,
        observedGeneration: metadata.generation,
      });
    };
    await vi.waitFor(condition, { timeout: seconds * 1_000, interval: 1_000 });
  }

  async ready(...objects: string[]): Promise<void> {
    for (const object of objects) await this.reports(object, 'Ready', { status: 'True' });
  }
}
