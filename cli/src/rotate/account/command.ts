import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { command, type Runnable } from '../../base/command-line.ts';
import { cluster, outputOption } from '../../base/options.ts';
import { printableJson, printableLines } from '../../base/printable.ts';
import { warnIfStale } from '../../cluster/freshness.ts';
import { gatewayOptions, withGateway } from '../../gateway/options.ts';
import { hasTokenSource } from '../../login/options.ts';
import { observeKey } from './holdings.ts';
import { tokensToMove } from './policies.ts';
import type { Rotation } from './state.ts';
import { isComplete, rotationSteps, type Step } from './steps.ts';

export const rotateAccount: Runnable = command({
  name: 'rotate account',
  summary: 'Replace an account key of an HsmSigner, and keep the old key for verification',
  usage: ['OLD --to NEW --signer NAME -n NAMESPACE [options]'],
  description: `Show the progress of an account rotation and the next change to apply. Run the command again after each step. OLD and NEW are names in spec.keys of the HsmSigner. The new key has a new address. The command asks you to transfer assets only after a gateway has signed with the new key, which needs a user's login.

With an administrator's JWT, the command checks the old key's coin, the policies' tokens, pending transactions, waiting approval requests and the freeze. If the policies name tokens, --moved needs this JWT.

Permissions: get on hsmsigners, and patch with --apply. With a JWT, access to the gateway (docs/gateway-access.md), and the scopes rpc://eth_* and signer:admin.`,
  examples: {
    'Apply the next step of replacing key treasury with treasury-2':
      'treasury --to treasury-2 --signer alpha-signer -n demo-alpha --apply',
  },
  arguments: '<old>',
  options: {
    '--to <NEW>': 'Name of the new key',
    '--signer <NAME>': 'Name of the HsmSigner',
    '--apply': 'Apply the next change to the HsmSigner. Fails if GitOps or Helm manages the HsmSigner',
    '--mover <SUBJECT>':
      'Add policies that let this user transfer the coin and the tokens to the new address, until the old key is retired',
    '--moved': "Confirm that the old account's assets have been transferred",
    '--check': 'Exit with 1 unless the rotation is complete',
    '--erc20 <ADDRESS>': ['An ERC-20 token to check and move besides those of the policies', []],
    ...outputOption,
    ...gatewayOptions,
  },
  async run(values, [from = '']) {
    const { to, signer: name, namespace, apply, moved, mover, erc20, check, output } = values;
    if (!to || !name || !namespace) throw new Error('--to, --signer and -n are required');
    const wrong = erc20.find((token) => !/^0x[0-9a-fA-F]{40}$/.test(token));
    if (wrong !== undefined) throw new Error(`--erc20 ${wrong}: expected an address, 0x and 40 hex digits`);
    if (mover === '') throw new Error('--mover: expected the subject of a user');
    const client = cluster(values);
    const found = await read(client, namespace, name);
    await warnIfStale(client, [found]);
    const address = found.status?.accounts?.find((account) => account.name === from)?.address;
    const observed =
      hasTokenSource(values) && address
        ? await withGateway(values, (gateway) => observeKey(gateway, address, tokensToMove(found.spec, erc20)))
        : undefined;
    const rotation: Rotation = { from, to, moved, mover, erc20, ...observed };
    const steps = rotationSteps(found, rotation);
    const patch = steps.find(({ state }) => state === 'now')?.patch;
    const source = repositoryOf(found);
    if (apply && patch !== undefined) {
      if (source !== undefined) {
        throw new Error(
          `HsmSigner ${namespace}/${name} is managed by GitOps or Helm (${source}), so --apply cannot change it.\n\n${change(found, patch, true)}`,
        );
      }
      await declare(client, found, patch);
      const after = rotationSteps(await read(client, namespace, name), rotation);
      process.stdout.write(output === 'json' ? json(after) : render(found, after, 'applied'));
      return check && !isComplete(after) ? 1 : 0;
    }
    const mode = apply ? 'waiting' : source === undefined ? 'own' : 'repository';
    process.stdout.write(output === 'json' ? json(steps) : render(found, steps, mode));
    return check && !isComplete(steps) ? 1 : 0;
  },
});

/**
 * Patches the spec only if its generation is unchanged, so concurrent edits are not overwritten. Conflicts caused by
 * the operator's frequent status writes are retried.
 */
async function declare(client: KubeClient, found: HsmSigner, patch: object): Promise<void> {
  const { name, namespace, generation } = found.metadata;
  for (let live = found; live.metadata.generation === generation; live = await read(client, namespace, name)) {
    const guarded = { metadata: { resourceVersion: live.metadata.resourceVersion }, ...patch };
    try {
      await client.patch(HSMSIGNERS, { namespace, name }, guarded, { fieldManager: 'kubectl-quorum' });
      return;
    } catch (error) {
      if (!(error instanceof KubeApiError && error.isConflict)) throw error;
    }
  }
  throw new Error(
    `HsmSigner ${namespace}/${name} was modified concurrently, so the change was not applied. Run the command again`,
  );
}

async function read(client: KubeClient, namespace: string, name: string): Promise<HsmSigner> {
  const found = await client.get(HSMSIGNERS, { namespace, name });
  if (found === undefined) throw new Error(`HsmSigner ${namespace}/${name} does not exist`);
  return found;
}

/** Labels and annotations that Argo CD, Flux and Helm set on the objects they manage. */
const MANAGED_BY_KEYS = [
  'argocd.argoproj.io/tracking-id',
  'argocd.argoproj.io/instance',
  'kustomize.toolkit.fluxcd.io/name',
  'helm.toolkit.fluxcd.io/name',
  'meta.helm.sh/release-name',
];

/** Returns the label or annotation that shows GitOps or Helm management, if any. */
export function repositoryOf({ metadata }: KubeObject): string | undefined {
  const { labels = {}, annotations = {} } = metadata;
  const found = MANAGED_BY_KEYS.find((mark) => mark in labels || mark in annotations);
  return found && `${found}: ${labels[found] ?? annotations[found]}`;
}

const json = (steps: readonly Step[]) => printableJson({ complete: isComplete(steps), steps });

function render(signer: HsmSigner, steps: readonly Step[], mode: 'own' | 'repository' | 'applied' | 'waiting'): string {
  const lines = steps.map(({ state, title, detail }, index) => {
    const detailLine = detail === undefined ? '' : `\n           ${detail.replaceAll('\n', '\n           ')}`;
    return `  ${state.padEnd(5)}  ${index + 1}. ${title}${detailLine}`;
  });
  const patch = steps.find(({ state }) => state === 'now')?.patch;
  const next = [
    ...(mode === 'applied' ? ['The change was applied.'] : []),
    ...(isComplete(steps) ? ['The rotation is complete.'] : []),
    ...(mode === 'waiting' && !isComplete(steps)
      ? ['Nothing was changed. Run the command again when the current step is complete.']
      : []),
    ...(patch === undefined ? [] : [change(signer, patch, mode === 'repository')]),
  ];
  return printableLines(`${[...lines, ...(next.length === 0 ? [] : ['', ...next])].join('\n')}\n`);
}

function change({ metadata }: HsmSigner, patch: object, repository: boolean): string {
  const where = repository
    ? 'Make this change in the repository that manages the HsmSigner'
    : 'Next, make this change in the HsmSigner manifest, or run the command with --apply';
  return `${where}. The JSON is valid YAML, and each list replaces the existing one:\n\n${JSON.stringify({ metadata: { name: metadata.name, namespace: metadata.namespace }, ...patch }, null, 2)}`;
}
