import { setTimeout as sleep } from 'node:timers/promises';
import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  generationOf,
  isRotatable,
  ROTATE_KEY_ANNOTATION,
} from '@quorum-operator/operator/domain/tessera/key-names.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { IN_SECONDS, timeoutSeconds } from '../base/durations.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { warnIfStale } from '../cluster/freshness.ts';
import { requireAwake } from '../cluster/hibernation.ts';

type Keys = NonNullable<NonNullable<TesseraNode['status']>['keys']>;

export function rotationValue({ spec, metadata }: TesseraNode, key: string | undefined, now: Date): string {
  const listed = spec.keys.map(({ name }) => name).join(', ');
  const selected = spec.keys.filter(({ name }) => key === undefined || name === key);
  if (selected.length === 0)
    throw new Error(`TesseraNode ${metadata.name} has no key ${key}. spec.keys lists ${listed}`);
  if (!selected.some(isRotatable)) {
    throw new Error(
      `cannot rotate ${selected.map(({ name }) => name).join(', ')}: the operator does not manage keys in a vault or in a user-provided Secret. Create the new key there, add it to spec.keys before the old key, and keep the old key`,
    );
  }
  return key === undefined ? now.toISOString() : `${key}@${now.toISOString()}`;
}

export function renderKeys(keys: Keys, now: Date): string {
  if (keys.length === 0) return 'The TesseraNode reports no keys yet.\n';
  const days = (createdAt: string | undefined) =>
    createdAt === undefined ? '-' : String(Math.floor((now.getTime() - Date.parse(createdAt)) / 86_400_000));
  const rows = keys.map(({ name, publicKey, source, createdAt, current }) => [
    name,
    current ? 'in use' : 'decrypt only',
    source,
    days(createdAt),
    publicKey,
  ]);
  return table([['KEY', 'STATUS', 'SOURCE', 'AGE (DAYS)', 'PUBLIC KEY'], ...rows]);
}

export function newKeys(before: Keys, after: Keys): string[] {
  const known = new Set(before.map(({ name }) => name));
  return after.filter(({ name, current }) => current && !known.has(name)).map(({ name }) => name);
}

/** Waits until a new key is current and the TesseraNode is Ready. */
async function waitFor(
  client: KubeClient,
  key: { namespace: string; name: string },
  before: Keys,
  seconds: number,
): Promise<Keys> {
  const deadline = performance.now() + seconds * 1000;
  for (;;) {
    const { metadata, status } = await read(client, key);
    requireAwake({ status });
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    const added = newKeys(before, status?.keys ?? []);
    const observed = ready?.observedGeneration === metadata.generation;
    if (added.length > 0 && observed && ready?.status === 'True') return status?.keys ?? [];
    if (performance.now() > deadline) {
      const keys = status?.conditions?.find(({ type }) => type === 'KeysAvailable');
      throw new Error(
        `no new key is in use after ${seconds} s. Ready: ${ready?.message ?? 'unknown'} KeysAvailable: ${keys?.message ?? 'unknown'}`,
      );
    }
    await sleep(1_000);
  }
}

async function read(client: KubeClient, key: { namespace: string; name: string }): Promise<TesseraNode> {
  const found = await client.get(TESSERANODES, key);
  if (!found) throw new Error(`TesseraNode ${key.namespace}/${key.name} does not exist`);
  return found;
}

export const rotateTesseraKey: Runnable = command({
  name: 'rotate tessera-key',
  summary: 'Add a new key to a TesseraNode, and keep earlier keys for decryption',
  usage: ['NAME -n NAMESPACE [options]'],
  description: `Request a new key for a TesseraNode. The operator generates and seals the key, and restarts Tessera when that is safe. Once every pod has the key, a second restart makes it the sending key. Earlier keys are kept for decryption.

The command sets the annotation ${ROTATE_KEY_ANNOTATION}, which you can also set through GitOps. Each new value requests one rotation.

Permissions: get and patch on tesseranodes.`,
  examples: {
    'Rotate all sealed keys and wait up to 10 minutes': 'alpha-tessera -n demo-alpha --wait 600',
  },
  arguments: '<name>',
  options: {
    '-n, --namespace <NS>': 'Namespace of the TesseraNode',
    '--key <KEY>': 'Rotate only this entry of spec.keys. Default: all sealed keys',
    '--wait <DURATION>': `Wait until the new key is in use, and fail after this time, ${IN_SECONDS}`,
    '--list': 'List the keys and their age without rotating them',
    ...outputOption,
    ...clusterOptions,
  },
  async run(values, [name = '']) {
    if (values.namespace === undefined) throw new Error('-n NAMESPACE is required');
    const { output } = values;
    const seconds = values.wait === undefined ? undefined : timeoutSeconds('wait', values.wait);
    const key = { namespace: values.namespace, name };
    const print = (keys: Keys) =>
      process.stdout.write(output === 'json' ? printableJson(keys) : renderKeys(keys, new Date()));
    return withCluster(values, async (client) => {
      const tessera = await read(client, key);
      await warnIfStale(client, [tessera]);
      const before = tessera.status?.keys ?? [];
      if (values.list) {
        print(before);
        return 0;
      }
      const value = rotationValue(tessera, values.key, new Date());
      await client.patch(
        TESSERANODES,
        key,
        { metadata: { annotations: { [ROTATE_KEY_ANNOTATION]: value } } },
        { fieldManager: 'kubectl-quorum' },
      );
      if (seconds !== undefined) {
        print(await waitFor(client, key, before, seconds));
        return 0;
      }
      const requested = values.key ?? [...new Set(before.map((one) => generationOf(one.name).lineage))].join(', ');
      process.stdout.write(
        output === 'json'
          ? `${JSON.stringify({ requested: value })}\n`
          : `Requested a new key for TesseraNode ${name}${requested ? ` (${requested})` : ''}. Follow the rotation with kubectl quorum rotate tessera-key ${name} -n ${key.namespace} --list\n`,
      );
      return 0;
    });
  },
});
