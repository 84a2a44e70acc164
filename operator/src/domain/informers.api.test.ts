import { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { kubeconfigAccess } from '@quorum-operator/common/kube/credentials.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import {
  CLUSTERROLES,
  CONFIGMAPS,
  NAMESPACES,
  PODS,
  ROLEBINDINGS,
  SECRETS,
} from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { countRequests, testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { expect, it, onTestFinished } from 'vitest';
import type { ChangeEvent } from '../runtime/informer.ts';
import { Informers } from './informers.ts';

const MANAGED_LABELS = { 'app.kubernetes.io/managed-by': 'quorum-operator' };

/** Creates informers as a user who may watch Namespaces cluster-wide, and other types only through a RoleBinding. */
async function setup() {
  const admin = testClient(apiServer().kubeconfig);
  const user = `operator-${crypto.randomUUID()}`;
  const rbac = 'rbac.authorization.k8s.io';
  const role = async (name: string, resources: string[]) => {
    await admin.create(CLUSTERROLES, {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRole',
      metadata: { name },
      rules: [{ apiGroups: [''], resources, verbs: ['get', 'list', 'watch'] }],
    });
    return { apiGroup: rbac, kind: 'ClusterRole', name };
  };
  const subjects = [{ kind: 'User', name: user, apiGroup: rbac }];
  const everywhere = await role(`${user}-cluster`, ['namespaces']);
  const organization = await role(`${user}-organization`, ['secrets', 'configmaps']);
  await admin.send({
    method: 'POST',
    path: `/apis/${rbac}/v1/clusterrolebindings`,
    body: {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name: user },
      roleRef: everywhere,
      subjects,
    },
  });
  const grant = (namespace: string) =>
    admin.create(ROLEBINDINGS, {
      apiVersion: `${rbac}/v1`,
      kind: 'RoleBinding',
      metadata: { namespace, name: 'operator' },
      roleRef: organization,
      subjects,
    });

  const access = kubeconfigAccess(apiServer().kubeconfig);
  const client = new KubeClient({
    current: async () => {
      const { headers, ...rest } = await access.current();
      return { ...rest, headers: { ...headers, 'impersonate-user': user } };
    },
  });
  const informers = new Informers(client, {
    clusterWide: [NAMESPACES],
    perNamespace: [SECRETS, CONFIGMAPS],
    times: { backoffMs: 50, maxBackoffMs: 1_000 },
  });
  const stop = new AbortController();
  onTestFinished(async () => {
    stop.abort();
    await client.close();
  });
  const secret = (namespace: string, name: string, labels: Record<string, string> = MANAGED_LABELS): Secret => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name, labels },
    data: { key: 'YQ==' },
  });
  const put = (namespace: string, name: string, labels?: Record<string, string>) =>
    admin.apply(SECRETS, secret(namespace, name, labels), { fieldManager: 'test' });
  return { admin, client, informers, stop, grant, put };
}

it("caches a namespace's managed objects as soon as a RoleBinding permits it", async () => {
  const { admin, informers, stop, grant, put } = await setup();
  const namespace = await testNamespace(admin);
  await put(namespace, 'ours');
  await put(namespace, 'theirs', { app: 'other' });
  const events: string[] = [];
  informers.secrets.onChange(({ type, object }) => events.push(`${type} ${object.metadata.name}`));
  informers.start(stop.signal);
  await informers.synced;
  expect(informers.namespaces.get({ name: namespace })).toBeDefined();
  expect(informers.hasSynced).toBe(true);

  const added = informers.addNamespace(namespace);
  await new Promise((resolve) => setTimeout(resolve, 300));
  expect(informers.isFollowing(namespace)).toBe(false);
  await grant(namespace);
  await added;
  expect(informers.isFollowing(namespace)).toBe(true);
  expect(informers.secrets.list().map(({ metadata }) => metadata.name)).toEqual(['ours']);
  expect(informers.secrets.get({ namespace, name: 'ours' })?.data).toEqual({ key: 'YQ==' });
  expect(events).toEqual(['added ours']);
});

it('gives handlers and indexes one view over all namespaces, including those added later', async () => {
  const { admin, informers, stop, grant, put } = await setup();
  const [one, two] = [await testNamespace(admin), await testNamespace(admin)];
  await Promise.all([grant(one), grant(two), put(one, 'a'), put(two, 'b')]);
  informers.start(stop.signal);
  const events: ChangeEvent[] = [];
  await informers.addNamespace(one);
  informers.secrets.onChange((event) => events.push(event));
  informers.secrets.addIndexer('name', (object) => [object.metadata.name]);
  await informers.addNamespace(two);
  expect(events.map(({ object }) => object.metadata.name).sort()).toEqual(['a', 'b']);
  expect(informers.secrets.list()).toHaveLength(2);
  expect(informers.secrets.list(two).map(({ metadata }) => metadata.name)).toEqual(['b']);
  expect(informers.secrets.byIndex('name', 'b')[0]?.metadata.namespace).toBe(two);
  expect(() => informers.secrets.byIndex('size', '1')).toThrow("index 'size'");
  await informers.secrets.synced;

  await put(two, 'c');
  await until(() => informers.secrets.get({ namespace: two, name: 'c' }), 'the new secret');
  expect(informers.secrets.hasSynced).toBe(true);
});

it('adds a namespace idempotently, and removes it without delete events', async () => {
  const { admin, client, informers, stop, grant, put } = await setup();
  const namespace = await testNamespace(admin);
  await Promise.all([grant(namespace), put(namespace, 'a')]);
  informers.start(stop.signal);
  await informers.addNamespace(namespace);
  await until(async () => (await client.metrics.watchStarts.get()).values.length === 3, 'all watches');
  const before = await countRequests(client);
  await Promise.all([informers.addNamespace(namespace), informers.addNamespace(namespace)]);
  expect((await countRequests(client)) - before).toBeLessThanOrEqual(3);

  const events: string[] = [];
  informers.secrets.onChange(({ type }) => events.push(type));
  informers.removeNamespace(namespace);
  expect(informers.isFollowing(namespace)).toBe(false);
  expect(informers.secrets.list()).toEqual([]);
  await put(namespace, 'b');
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(events).toEqual(['added']);
  await informers.addNamespace(namespace);
  expect(informers.secrets.list()).toHaveLength(2);
});

it('stops following a deleted namespace', async () => {
  const { admin, informers, stop, grant } = await setup();
  const namespace = await testNamespace(admin);
  await grant(namespace);
  informers.start(stop.signal);
  await informers.addNamespace(namespace);
  await admin.delete(NAMESPACES, { name: namespace });
  expect(informers.isFollowing(namespace)).toBe(true);
  // Finalize the namespace, as the namespace controller of a full cluster would.
  const path = `/api/v1/namespaces/${namespace}`;
  const live = await admin.get(NAMESPACES, { name: namespace });
  await admin.send({ method: 'PUT', path: `${path}/finalize`, body: { ...live, spec: { finalizers: [] } } });
  await until(async () => !informers.isFollowing(namespace), 'the namespace is no longer followed');
});

it('reports the cause when a namespace does not sync in time, and keeps retrying', async () => {
  const { admin, informers, stop, grant } = await setup();
  const namespace = await testNamespace(admin);
  informers.start(stop.signal);
  await expect(informers.addNamespace(namespace, 5_000)).rejects.toThrow(
    /namespace t-.* 5 s \(secrets, configmaps\): GET .*Forbidden.*RoleBinding/s,
  );
  await grant(namespace);
  await informers.addNamespace(namespace);
  expect(informers.isFollowing(namespace)).toBe(true);
});

it('addNamespace waits for start, and resolves when the namespace is removed', async () => {
  const { admin, informers, stop, grant } = await setup();
  const [one, two] = [await testNamespace(admin), await testNamespace(admin)];
  await grant(one);
  const early = informers.addNamespace(one);
  informers.start(stop.signal);
  await early;
  const never = informers.addNamespace(two);
  informers.removeNamespace(two);
  await never;
});

it('lists the cached types in the error for an uncached type', async () => {
  const { informers } = await setup();
  expect(() => informers.of(PODS)).toThrow(/^pods .*: namespaces, secrets/);
});
