import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { keepForeignFields, RemovalBackoff, removalOfAdditions } from './additions.ts';

const OWN = 'operator';
const ports = (...numbers: number[]) =>
  Object.fromEntries(numbers.map((port) => [`k:{"port":${port},"protocol":"TCP"}`, { '.': {}, 'f:port': {} }]));
const spec = (fields: object) => ({ 'f:spec': fields });
const entry = (manager: string, fieldsV1: object, subresource?: string) => ({
  manager,
  operation: 'Update',
  fieldsV1,
  ...(subresource ? { subresource } : {}),
});

function service(managedFields: unknown[], change: object = {}): UntypedObject {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 's', namespace: 'n', resourceVersion: '7', managedFields },
    spec: {
      clusterIP: '10.0.0.1',
      ports: [
        { port: 1, protocol: 'TCP', name: 'a' },
        { port: 2, protocol: 'TCP', name: 'b' },
      ],
      selector: { app: 'x' },
      ...change,
    },
    status: { loadBalancer: {} },
  };
}

const ownEntry = entry(OWN, spec({ 'f:ports': ports(1), 'f:selector': {} }));

describe('removalOfAdditions', () => {
  it('removes added list items, fields and set members, guarded by the resource version', () => {
    const foreignEntry = entry(
      'kubectl-edit',
      spec({ 'f:ports': ports(2), 'f:externalIPs': {}, 'f:tags': { 'v:"y"': {} } }),
    );
    const own = entry(OWN, spec({ 'f:ports': ports(1), 'f:tags': { 'v:"x"': {} } }));
    const live = service([own, foreignEntry], { externalIPs: ['192.0.2.1'], tags: ['x', 'y'] });
    expect(removalOfAdditions(live, OWN)).toEqual({
      metadata: { resourceVersion: '7' },
      spec: { ports: [{ port: 1, protocol: 'TCP', name: 'a' }], externalIPs: null, tags: ['x'] },
    });
  });

  it('keeps shared fields and API server defaults', () => {
    const both = entry('kubectl-edit', spec({ 'f:ports': ports(1), 'f:selector': {} }));
    expect(removalOfAdditions(service([ownEntry, both]), OWN)).toBeUndefined();
    expect(removalOfAdditions(service([ownEntry]), OWN)).toBeUndefined();
    expect(removalOfAdditions(service([]), OWN)).toBeUndefined();
  });

  it('removes an added item together with its defaulted fields', () => {
    const env = entry('kubectl', { 'f:spec': { 'f:template': { 'f:sidecars': { 'k:{"name":"spy"}': { '.': {} } } } } });
    const own = entry(OWN, { 'f:spec': { 'f:template': { 'f:sidecars': { 'k:{"name":"door"}': {} } } } });
    const live = service([own, env], {
      template: { sidecars: [{ name: 'door' }, { name: 'spy', restart: 'default' }] },
    });
    expect(removalOfAdditions(live, OWN)).toMatchObject({ spec: { template: { sidecars: [{ name: 'door' }] } } });
  });

  it('removes a key added to a ConfigMap', () => {
    const live: UntypedObject = {
      ...service([entry(OWN, { 'f:data': { 'f:a': {} } }), entry('curl', { 'f:data': { '.': {}, 'f:b': {} } })]),
      data: { a: '1', b: '2' },
    };
    expect(removalOfAdditions(live, OWN)).toEqual({ metadata: { resourceVersion: '7' }, data: { b: null } });
  });

  it.each([
    ['a Kubernetes controller', entry('kube-controller-manager', spec({ 'f:ports': ports(2) }))],
    ['a cloud controller manager', entry('acme-cloud-controller-manager', spec({ 'f:ports': ports(2) }))],
    ['a volume driver', entry('csi-provisioner', spec({ 'f:ports': ports(2) }))],
    ['OpenShift', entry('openshift-controller-manager', spec({ 'f:ports': ports(2) }))],
    [
      'OpenShift pull Secrets',
      entry('openshift.io/image-registry-pull-secrets_service-account-controller', spec({ 'f:ports': ports(2) })),
    ],
    ["the operator's status manager", entry(`${OWN}-status`, { 'f:status': {} })],
    ['a subresource', entry('autoscaler', spec({ 'f:replicas': {} }), 'scale')],
    ['labels, annotations, status', entry('argocd', { 'f:metadata': { 'f:labels': {} }, 'f:status': {} })],
  ])('ignores managed fields of: %s', (_, foreignEntry) => {
    expect(removalOfAdditions(service([ownEntry, foreignEntry], { replicas: 2 }), OWN)).toBeUndefined();
    expect(keepForeignFields(OWN)(service([ownEntry, foreignEntry])).metadata.managedFields).toBeUndefined();
  });

  it('keepForeignFields caches managedFields only for objects with additions', () => {
    const foreignEntry = entry('kubectl-edit', spec({ 'f:ports': ports(2) }));
    expect(keepForeignFields(OWN)(service([ownEntry, foreignEntry])).metadata.managedFields).toHaveLength(2);
    expect(keepForeignFields(OWN)(service([ownEntry])).metadata).toEqual({
      name: 's',
      namespace: 'n',
      resourceVersion: '7',
    });
  });
});

describe('RemovalBackoff', () => {
  it('doubles the delay between removals, and resets it after an hour without additions', () => {
    let now = 0;
    const backoff = new RemovalBackoff(() => now);
    const taken: number[] = [];
    for (; now < 3_600_000; now += 1_000) if (backoff.take('a')) taken.push(now / 1_000);
    expect(taken).toEqual([0, 2, 6, 14, 30, 62, 126, 254, 510, 1022, 2046]);
    expect(backoff.take('b')).toBe(true);
    now += 7_200_000;
    expect(backoff.take('a')).toBe(true);
    now += 2_000;
    expect(backoff.take('a')).toBe(true);
  });

  it('stays at one removal per hour while additions continue', () => {
    let now = 0;
    const backoff = new RemovalBackoff(() => now);
    for (; now < 7_200_000; now += 1_000) backoff.take('a');
    for (let hour = 0; hour < 3; hour += 1) {
      now += 3_601_000;
      expect(backoff.take('a')).toBe(true);
      now += 60_000;
      expect(backoff.take('a')).toBe(false);
    }
  });
});
