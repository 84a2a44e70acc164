/** Damages a namespace as its users and its cluster could. A seed fixes the choices. */
import { hash } from 'node:crypto';
import { type ApiClient, type Manifest, objectPath } from '@quorum-operator/common/test/api-server/api-client.ts';

const KINDS = [
  ['v1', 'ConfigMap', 'configmaps'],
  ['v1', 'Secret', 'secrets'],
  ['v1', 'Service', 'services'],
  ['networking.k8s.io/v1', 'NetworkPolicy', 'networkpolicies'],
  ['rbac.authorization.k8s.io/v1', 'RoleBinding', 'rolebindings'],
] as const;

const BAD_CERTIFICATE = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';

/** The new text of each key. */
const CONTENTS: Readonly<Record<string, (text: string, keys: number) => string>> = {
  keep: (text) => text,
  empty: () => '',
  corrupt: (text) => (text.includes('CERTIFICATE') ? BAD_CERTIFICATE : text.slice(0, text.length / 2)),
  inflate: (text, keys) => text.repeat(Math.floor(900_000 / keys / Math.max(text.length, 1))),
};

export class Damage {
  /** The actions so far, with the status codes of the API server. */
  readonly trace: string[] = [];
  readonly #api: ApiClient;
  readonly #namespace: string;
  readonly #seed: number;
  #draws = 0;

  constructor(api: ApiClient, namespace: string, seed: number) {
    this.#api = api;
    this.#namespace = namespace;
    this.#seed = seed;
  }

  /** Deletes, replaces, empties, corrupts, inflates or freezes each object. */
  async eachObject(): Promise<void> {
    for (const [apiVersion, kind, plural] of KINDS) {
      const path = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${this.#namespace}/${plural}`;
      const { items } = JSON.parse((await this.#api.request('GET', path)).text);
      for (const item of items) await this.#damage({ ...item, apiVersion, kind });
    }
  }

  async exhaustQuota(): Promise<void> {
    const hard = { configmaps: '0', secrets: '0', services: '0', 'count/rolebindings.rbac.authorization.k8s.io': '0' };
    const metadata = { name: 'exhausted', namespace: this.#namespace };
    await this.#api.create({ apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard } });
    this.trace.push('exhaust the quota');
  }

  /** Deletes the namespace, which a finalizer keeps in Terminating. */
  async terminate(): Promise<void> {
    const path = `/api/v1/namespaces/${this.#namespace}`;
    await this.#merge(path, { metadata: { finalizers: ['example.com/held'] } });
    this.trace.push(`terminate: ${(await this.#api.request('DELETE', path)).status}`);
  }

  pick<T>(choices: readonly T[]): T {
    this.#draws += 1;
    return choices[hash('sha256', `${this.#seed}/${this.#draws}`, 'buffer').readUInt32BE() % choices.length]!;
  }

  async #damage(object: Manifest): Promise<void> {
    const { name, namespace } = object.metadata;
    const path = objectPath(object);
    const action = this.pick(['delete', 'replace', ...(object.data ? Object.keys(CONTENTS) : [])]);
    const immutable = object.data && this.pick([true, true, false]);
    const encoding = object.kind === 'Secret' ? 'base64' : 'utf8';
    const entries = Object.entries<string>(object.data ?? {});
    const rewritten = (content: string) =>
      Object.fromEntries(
        entries.map(([key, value]) => {
          const text = CONTENTS[content]!(Buffer.from(value, encoding).toString(), entries.length);
          return [key, Buffer.from(text).toString(encoding)];
        }),
      );
    const isRewrite = action in CONTENTS;
    let { status } =
      isRewrite && !object.immutable
        ? await this.#merge(path, { data: rewritten(action), immutable })
        : await this.#api.request('DELETE', path);
    if (action === 'replace' || (isRewrite && object.immutable)) {
      // A replacement lacks the operator's labels. An immutable object can only be rewritten by creating it again.
      const metadata = { name, namespace, labels: isRewrite ? object.metadata.labels : undefined };
      const content = object.data && { data: rewritten(isRewrite ? action : 'corrupt'), immutable };
      const subjects = object.subjects && { subjects: [] };
      ({ status } = await this.#api.create({ ...object, metadata, ...content, ...subjects }));
    }
    this.trace.push(`${action} ${object.kind} ${name}${immutable ? ' and freeze it' : ''}: ${status}`);
  }

  #merge(path: string, body: object): Promise<{ status: number }> {
    return this.#api.request('PATCH', path, { contentType: 'application/merge-patch+json', body });
  }
}
