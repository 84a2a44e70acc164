import {
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { FIELD_MANAGER, GROUP, LEASE_NAME } from '@quorum-operator/common/base/names.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { LEASES, NAMESPACES } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { withDelays } from '@quorum-operator/common/test/delays.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { pino } from 'pino';
import { readConfig } from '../../src/base/config.ts';
import { consortiumController } from '../../src/controllers/consortium/controller.ts';
import { RemoteValidatorVotes, validatorsController } from '../../src/controllers/consortium/voting/controller.ts';
import type { ControllerDeps } from '../../src/domain/deps.ts';
import { GatewayClient } from '../../src/domain/gateway-client/client.ts';
import { Informers } from '../../src/domain/informers.ts';
import { Preconditions } from '../../src/domain/preconditions.ts';
import { statusWriter } from '../../src/domain/status-writer.ts';
import { Applier } from '../../src/runtime/apply.ts';
import type { Controller } from '../../src/runtime/controller.ts';
import { EventRecorder } from '../../src/runtime/events.ts';
import { applyDefaultAccount, claimNamespace } from './namespace-setup.ts';

/** An in-process operator for tests against a real API server. */
export interface TestOperator {
  readonly deps: ControllerDeps;
  stop(): Promise<void>;
}

export const TEST_IMAGES = {
  SIDECAR_IMAGE: 'test.local/sidecar:1',
  DEFAULT_QUORUM_IMAGE: 'test.local/quorum:1',
  DEFAULT_TESSERA_IMAGE: 'test.local/tessera:1',
  DEFAULT_SOFTHSM_IMAGE: 'test.local/softhsm:1',
} as const;

export async function prepareCluster(kubeconfig: string, operatorNamespace: string): Promise<KubeClient> {
  const api = new ApiClient(kubeconfig);
  await installCrds(api);
  api.close();
  const client = connect({ kubeconfig });
  await deleteLeftovers(client);
  await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: operatorNamespace } });
  return client;
}

/**
 * Deletes resources of earlier test files. Every operator would reconcile them again, and the CLI would wait for an
 * expired Lease to be renewed.
 */
async function deleteLeftovers(client: KubeClient): Promise<void> {
  const types: ResourceType[] = [CONSORTIUMS, QUORUMNODES, TESSERANODES, HSMSIGNERS, QUORUMBACKUPS, LEASES];
  for (const type of types) {
    const { items } = await client.list(type, type === LEASES ? { fieldSelector: `metadata.name=${LEASE_NAME}` } : {});
    // An admission policy of an earlier test file may refuse. A leftover only costs time.
    await Promise.allSettled(
      items.map(async (object) => {
        if (object.metadata.finalizers) await client.patch(type, keyOf(object), { metadata: { finalizers: null } });
        await client.delete(type, keyOf(object));
      }),
    );
  }
}

/** Environment of an operator on a cluster with another DNS domain and a required pod label. */
export const OTHER_CLUSTER = { CLUSTER_DOMAIN: 'corp.example', POD_DEFAULTS: '{"labels":{"team":"ledger"}}' } as const;

type ControllerFactory = (deps: ControllerDeps) => Controller | Controller[];

/**
 * Starts an operator with the Consortium's controllers and the given ones.
 * @param access a kubeconfig, or a dedicated client that `stop()` closes
 */
export function startOperator(
  access: string | KubeClient,
  namespace: string,
  controllers: readonly ControllerFactory[],
  gateways?: GatewayClient,
  environment: Record<string, string> = {},
): Promise<TestOperator> {
  const all = (deps: ControllerDeps): Controller[] => {
    const votes = new RemoteValidatorVotes(deps);
    return [
      consortiumController(deps, votes),
      validatorsController(deps, votes),
      ...controllers.flatMap((make) => make(deps)),
    ];
  };
  return startControllers(access, { OPERATOR_NAMESPACE: namespace, ...TEST_IMAGES, ...environment }, all, gateways);
}

export async function startControllers(
  access: string | KubeClient,
  environment: Record<string, string>,
  controllers: (deps: ControllerDeps) => Controller[],
  gateways = new GatewayClient({ credentials: () => undefined }),
): Promise<TestOperator> {
  const client = typeof access === 'string' ? connect({ kubeconfig: access, userAgent: FIELD_MANAGER }) : access;
  withDelays(client);
  const log = pino({ level: process.env.TEST_LOG_LEVEL ?? 'silent' });
  const informers = new Informers(client, { log });
  const deps: ControllerDeps = {
    client,
    log,
    config: readConfig(environment),
    now: () => new Date(),
    applier: new Applier(client, { fieldManager: FIELD_MANAGER, removeAdditions: true }),
    status: statusWriter(client, informers),
    preconditions: new Preconditions(client, informers),
    events: new EventRecorder(client, { controller: 'quorum-operator.io/operator', instance: 'test' }),
    informers,
    gateways,
  };
  const stop = new AbortController();
  deps.informers.start(stop.signal);
  await deps.informers.synced;
  const ended = controllers(deps).map((one) => one.run(stop.signal));
  return {
    deps,
    stop: async () => {
      stop.abort();
      await Promise.all(ended);
      await deps.events.flush();
      await client.close();
    },
  };
}

/** A Development consortium with one validator per organization. Namespaces are `<name>-<organization>`. */
export function testConsortium(name: string, organizations = ['alpha', 'bravo']): UntypedObject {
  return {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'Consortium',
    metadata: { name },
    spec: {
      environment: 'Development',
      chainId: 83210,
      genesis: { create: {} },
      validators: organizations.map((organization) => ({ organization, node: `${organization}-validator` })),
      organizations: organizations.map((organization) => ({ name: organization })),
    },
  };
}

/** Creates the namespace of organization alpha before its Consortium exists, with the ServiceAccount that pods need. */
export async function createAlphaNamespace(client: KubeClient, consortium: string): Promise<void> {
  const namespace = `${consortium}-alpha`;
  await claimNamespace(client, namespace, consortium);
  await applyDefaultAccount(client, namespace);
}

export function testMember(consortium: string, kind: string, name: string, spec: object): UntypedObject {
  return {
    apiVersion: `${GROUP}/v1alpha1`,
    kind,
    metadata: { name, namespace: `${consortium}-alpha` },
    spec: { consortiumRef: { name: consortium }, organization: 'alpha', environment: 'Development', ...spec },
  };
}

/** Builds a pod from a StatefulSet's template, with the PVC that the StatefulSet controller would add. */
export function podOf(statefulSet: StatefulSet): Pod {
  const { template } = statefulSet.spec;
  const name = `${statefulSet.metadata.name}-0`;
  const data = { name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: statefulSet.metadata.namespace, ...template.metadata },
    spec: { ...template.spec, volumes: [...template.spec.volumes!, data] },
  };
}
