import { parseArgs } from 'node:util';
import { TESSERANODES } from '@quorum-operator/operator/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/operator/api/tessera-node.ts';
import type { KubeClient } from '@quorum-operator/operator/kube/client.ts';
import type { KubeObject } from '@quorum-operator/operator/kube/types.ts';
import { generationOf, isRotatable, ROTATE_KEY_ANNOTATION } from '@quorum-operator/operator/tessera-node/lineage.ts';
import { warnIfStale } from './freshness.ts';
import { cluster, clusterOptions, clusterUsage, oneOf } from './options.ts';
import { table } from './table.ts';

const usage = `kubectl quorum rotate tessera-key NAME -n NAMESPACE [options]

Asks for a new key of a TesseraNode. The operator makes it, stores it sealed, and restarts the manager with it when that may be. Once
every pod has it, the new key is used for what is sent, which is another restart; the keys of before decrypt on and stay for ever.
spec is not changed: what is written is annotation ${ROTATE_KEY_ANNOTATION}, which may as well be written into a
repository; each new value asks once.

  -n, --namespace NS   namespace of the organization
  --key KEY            only this entry of spec.keys; default: all that the operator can make (sealed ones)
  --wait SECONDS       waits until the new key is in use, and fails when it is not by then
  --list               changes nothing; shows the keys and their age

Options
${clusterUsage}
  -o, --output FORMAT  text (default) or json

Rights in the namespace: get and patch on tesseranodes (group quorum-operator.io).`;

const options = {
  ...clusterOptions,
  namespace: { type: 'string', short: 'n' },
  key: { type: 'string' },
  wait: { type: 'string' },
  list: { type: 'boolean', default: false },
  output: { type: 'string', short: 'o', default: 'text' },
} as const;

type Keys = NonNullable<NonNullable<TesseraNode['status']>['keys']>;

/** The value to write. @throws Error saying why nothing can be asked for. */
export function rotationValue({ spec, metadata }: TesseraNode, key: string | undefined, now: Date): string {
  const listed = spec.keys.map(({ name }) => name).join(', ');
  const wanted = spec.keys.filter(({ name }) => key === undefined || name === key);
  if (wanted.length === 0) throw new Error(`TesseraNode ${metadata.name} has no key ${key}; spec.keys lists ${listed}`);
  if (!wanted.some(isRotatable)) {
    throw new Error(
      `${wanted.map(({ name }) => name).join(', ')}: kept in a vault or in a Secret of your own, so make the new key there and list it in spec.keys before the old one, which stays`,
    );
  }
  return key === undefined ? now.toISOString() : `${key}@${now.toISOString()}`;
}

/** One line a key: the current ones first. */
export function renderKeys(keys: Keys, now: Date): string {
  if (keys.length === 0) return 'No keys are known yet.\n';
  const days = (createdAt: string | undefined) =>
    createdAt === undefined ? '-' : String(Math.floor((now.getTime() - Date.parse(createdAt)) / 86_400_000));
  const rows = keys.map(({ name, publicKey, source, createdAt, current }) => [
    name,
    current ? 'in use' : 'decrypts',
    source,
    days(createdAt),
    publicKey,
  ]);
  return table([['KEY', 'USE', 'SOURCE', 'DAYS', 'PUBLIC KEY'], ...rows]);
}

/** Names of the keys that are in use now and were not before. */
export function newKeys(before: Keys, after: Keys): string[] {
  const known = new Set(before.map(({ name }) => name));
  return after.filter(({ name, current }) => current && !known.has(name)).map(({ name }) => name);
}

/** Waits for the operator: a new key is current, and the manager Ready with it. */
async function waitFor(
  client: KubeClient,
  key: { namespace: string; name: string },
  before: Keys,
  seconds: number,
): Promise<Keys> {
  const deadline = performance.now() + seconds * 1000;
  for (;;) {
    const { metadata, status } = await read(client, key);
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    const made = newKeys(before, status?.keys ?? []);
    const seen = ready?.observedGeneration === metadata.generation;
    if (made.length > 0 && seen && ready?.status === 'True') return status?.keys ?? [];
    if (performance.now() > deadline) {
      const keys = status?.conditions?.find(({ type }) => type === 'KeysAvailable');
      throw new Error(
        `no new key is in use after ${seconds} s. Ready: ${ready?.message ?? 'unknown'} KeysAvailable: ${keys?.message ?? 'unknown'}`,
      );
    }
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

async function read(client: KubeClient, key: { namespace: string; name: string }): Promise<TesseraNode> {
  const found = await client.get<TesseraNode & KubeObject>(TESSERANODES, key);
  if (!found) throw new Error(`TesseraNode ${key.namespace}/${key.name} does not exist`);
  return found;
}

/** `kubectl quorum rotate tessera-key …`. @returns the exit code */
export async function rotateTesseraKey(args: string[]): Promise<number> {
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options });
  const [name, ...more] = positionals;
  if (values.help || name === undefined) {
    console.log(usage);
    return values.help ? 0 : 2;
  }
  if (more.length > 0 || values.namespace === undefined) throw new Error(`write NAME and -n NAMESPACE\n\n${usage}`);
  const output = oneOf('output', values.output, ['text', 'json']);
  const seconds = values.wait === undefined ? undefined : Number(values.wait);
  if (seconds !== undefined && !(seconds > 0)) throw new Error(`--wait ${values.wait}: write a number of seconds`);
  const client = cluster(values);
  const key = { namespace: values.namespace, name };
  const tell = (keys: Keys) =>
    process.stdout.write(output === 'json' ? `${JSON.stringify(keys, null, 2)}\n` : renderKeys(keys, new Date()));
  try {
    const manager = await read(client, key);
    await warnIfStale(client, [manager]);
    const before = manager.status?.keys ?? [];
    if (values.list) {
      tell(before);
      return 0;
    }
    const value = rotationValue(manager, values.key, new Date());
    await client.patch(
      TESSERANODES,
      key,
      { metadata: { annotations: { [ROTATE_KEY_ANNOTATION]: value } } },
      { fieldManager: 'kubectl-quorum' },
    );
    if (seconds !== undefined) {
      tell(await waitFor(client, key, before, seconds));
      return 0;
    }
    const asked = values.key ?? [...new Set(before.map((one) => generationOf(one.name).lineage))].join(', ');
    process.stdout.write(
      output === 'json'
        ? `${JSON.stringify({ requested: value })}\n`
        : `A new key of ${name} is asked for${asked ? ` (${asked})` : ''}; see kubectl quorum rotate tessera-key ${name} -n ${key.namespace} --list\n`,
    );
    return 0;
  } finally {
    await client.close();
  }
}
