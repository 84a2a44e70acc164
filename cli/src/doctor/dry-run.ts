import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { AccessSource } from '@quorum-operator/common/kube/credentials.ts';
import type { BuiltIn } from '@quorum-operator/common/kube/manifests.ts';
import * as types from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { readConfig } from '@quorum-operator/operator/base/config.ts';
import { cluster } from '../base/options.ts';
import { list, type Observation, read } from './observe.ts';
import { PLACEHOLDER_IMAGE, type SamplePlan, samples, statusReadersBinding } from './samples.ts';

export interface DryRunOptions {
  readonly namespace?: string | undefined;
  readonly image?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly asOperator?: boolean;
}

export interface DryRun {
  readonly sent: BuiltIn;
  readonly response: BuiltIn | Error;
}

export interface DryRuns {
  readonly plan: SamplePlan;
  readonly asOperator: boolean;
  readonly runs: readonly DryRun[];
}

/** A webhook may take 30 s, and the API server's response then names it. */
const TIMEOUT_MS = 40_000;

/** @throws Error if the namespace does not exist, or `asOperator` finds no operator or no organization's namespace */
export async function dryRun(
  client: KubeClient,
  access: AccessSource,
  observation: Observation,
  options: DryRunOptions,
): Promise<DryRuns> {
  const { value: installed, failure } = observation.installation;
  const { asOperator = false } = options;
  if (asOperator && !installed) throw new Error(`--as-operator needs an installed operator. ${failure ?? ''}`.trim());
  const namespace = await findNamespace(client, options.namespace);
  if (asOperator && !namespace.labels?.[labels.organization])
    throw new Error(`--as-operator needs an organization's namespace, and ${namespace.name} is none`);
  const config =
    installed?.config ?? readConfig({ OPERATOR_NAMESPACE: 'quorum-system', SIDECAR_IMAGE: PLACEHOLDER_IMAGE });
  const usedClass = observation.claims.value?.find(({ metadata }) => metadata.namespace === namespace.name)?.spec
    .storageClassName;
  const plan = {
    namespace,
    config,
    image: options.image ?? config.sidecarImage,
    storageClass: options.storageClass ?? usedClass,
  };
  const objects = [...samples(plan), ...(installed || failure ? [] : [statusReadersBinding(namespace.name)])];
  const runs = objects.map(async (sent) => {
    if (!asOperator) return submit(client, sent);
    const author = cluster({}, impersonating(access, authorOf(sent, plan)));
    return submit(author, sent).finally(() => author.close());
  });
  return { plan, asOperator, runs: await Promise.all(runs) };
}

async function findNamespace(client: KubeClient, name: string | undefined): Promise<SamplePlan['namespace']> {
  if (name === undefined) {
    const { value } = await list(client, types.NAMESPACES, { labelSelector: labels.organization });
    return value?.find(({ metadata }) => !metadata.deletionTimestamp)?.metadata ?? { name: 'default' };
  }
  const { value, failure } = await read(client.get(types.NAMESPACES, { name }));
  if (!value && !failure) throw new Error(`namespace ${name} does not exist. A dry run needs an existing namespace`);
  return value?.metadata ?? { name };
}

/** The user that creates such an object in a running network. */
function authorOf({ metadata }: BuiltIn, { config }: SamplePlan): string {
  const owner = metadata.ownerReferences?.[0];
  return owner
    ? `system:serviceaccount:kube-system:${owner.kind.toLowerCase()}-controller`
    : `system:serviceaccount:${config.namespace}:${config.serviceAccount}`;
}

function impersonating(source: AccessSource, user: string): AccessSource {
  return {
    async current(fresh) {
      const access = await source.current(fresh);
      return { ...access, headers: { ...access.headers, 'impersonate-user': user } };
    },
  };
}

async function submit(client: KubeClient, sent: BuiltIn): Promise<DryRun> {
  const type = Object.values(types).find(({ kind }) => kind === sent.kind) as ResourceType<BuiltIn>;
  const response = await client
    .create(type, sent, { dryRun: true, timeoutMs: TIMEOUT_MS })
    .catch((error: Error) => error);
  return { sent, response };
}
