import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { demoConsortium, externalService } from '../../../test/quorum-node/testing.ts';
import { observe, tesseraNode } from '../../../test/tessera-node/testing.ts';
import { certificateNames, knownUrl } from '../../domain/tessera/parent.ts';
import { tesseraConfig } from './build/tessera-config.ts';
import { decide } from './decide.ts';
import { inClusterAliases } from './exposure.ts';
import { externalServiceOf } from './external-service.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf, planOf } from './plan.ts';
import { status, verdict } from './status.ts';

const exposed = (exposure: object, service?: ReturnType<typeof externalService>, change = {}) =>
  observe({ tessera: { ...tesseraNode({ exposure }), ...change }, externalService: service });
const inCluster = 'https://alpha-tessera.demo-alpha.svc.cluster.local:9000/';
const hosts = ['alpha-tessera.demo-alpha.svc', 'alpha-tessera.demo-alpha.svc.cluster.local'];
const statusOf = (observation: TesseraObservation) =>
  status(observation, verdict(observation, decide(observation), { kind: 'none' }), observation.now);
const portOf = (observation: TesseraObservation) => externalServiceOf(observation)?.spec.ports?.[0];

describe('the URL of a Tessera', () => {
  it.each<[string, TesseraObservation, string, { dnsNames: string[]; ipAddresses: string[] }]>([
    ['without exposure', observe(), inCluster, { dnsNames: hosts, ipAddresses: [] }],
    [
      'behind a load balancer',
      exposed({ type: 'LoadBalancer' }, externalService('LoadBalancer', { ingress: [{ ip: '203.0.113.9' }] })),
      'https://203.0.113.9:9000/',
      { dnsNames: hosts, ipAddresses: ['203.0.113.9'] },
    ],
    [
      'on a node port',
      exposed({ type: 'NodePort', address: 'tm.example' }, externalService('NodePort', { nodePort: 31900 })),
      'https://tm.example:31900/',
      { dnsNames: [...hosts, 'tm.example'], ipAddresses: [] },
    ],
    [
      'at a given address',
      exposed({ type: 'Address', address: '[2001:db8::7]:443' }),
      'https://[2001:db8::7]:443/',
      { dnsNames: hosts, ipAddresses: ['2001:db8::7'] },
    ],
  ])('%s is the same in the configuration, the certificate and the status', (_, of, url, names) => {
    const [p2p] = tesseraConfig(parentOf(of), planOf(of)).serverConfigs;
    expect(`${p2p!.serverAddress}/`).toBe(url);
    expect(certificateNames(parentOf(of))).toEqual(names);
    expect(statusOf(of).url).toBe(url);
  });

  it('leaves the URL pending without an address, and a running Tessera keeps its previous URL', () => {
    const pending = exposed({ type: 'LoadBalancer' }, externalService('LoadBalancer'));
    expect(decide(pending)).toMatchObject([{ kind: 'waiting', reason: 'ExposurePending', blocks: 'template' }]);
    expect(statusOf(pending).url).toBeUndefined();
    const running = exposed({ type: 'LoadBalancer' }, undefined, { status: { url: inCluster } });
    expect(statusOf(running).url).toBe(inCluster);
  });

  it('refuses an invalid address', () => {
    const finding = decide(exposed({ type: 'Address', address: '203.0.113.300' }))[0];
    expect(finding).toMatchObject({ kind: 'stalled', reason: 'ExposureInvalid' });
  });
});

describe('the external Service of a Tessera', () => {
  it("uses the URL's port and keeps its allocated node port", () => {
    const exposure = { type: 'NodePort', address: 'tm.example' };
    expect(portOf(exposed(exposure))).toMatchObject({ port: 9000, targetPort: 9000 });
    const allocated = exposed(exposure, externalService('NodePort', { nodePort: 31900 }));
    expect(portOf(allocated)).toMatchObject({ port: 31900, nodePort: 31900, targetPort: 9000 });
    expect(externalServiceOf(exposed({ type: 'Address', address: 'tm.example:443' }))!.spec).toMatchObject({
      type: 'ClusterIP',
      ports: [{ port: 443, targetPort: 9000 }],
    });
    expect(externalServiceOf(observe())).toBeUndefined();
  });

  it('sets load balancer source ranges only if the cluster has no other Tessera', () => {
    const cidrs = ['198.51.100.0/24'];
    const organizations = ['alpha', 'bravo', 'charlie', 'delta'].map((name) => ({ name }));
    const echo = { name: 'echo', hosted: false, remote: { cidrs } };
    const consortium = demoConsortium({ organizations: [...organizations, echo] });
    const ranges = (tesseras: string[]) =>
      externalServiceOf({ ...exposed({ type: 'LoadBalancer' }), consortium, tesseras })!.spec.loadBalancerSourceRanges;
    expect(ranges(['demo-alpha/alpha-tessera'])).toEqual(cidrs);
    expect(ranges(['demo-alpha/alpha-tessera', 'demo-bravo/bravo-tessera'])).toBeUndefined();
  });
});

describe('the external host name of an in-cluster Tessera', () => {
  const directory = (...urls: string[]) => ({
    ...observe().directory!,
    organizations: urls.map((url, index) => ({
      ...observe().directory!.organizations[0]!,
      tesseras: [{ name: 'tessera', namespace: index === 3 ? undefined : `demo-${index}`, url }],
    })),
  });
  const own = { name: 'tessera', namespace: 'demo-0' };
  const service = ({ name, namespace }: { name: string; namespace?: string | undefined }) =>
    name === 'tessera-p2p-external'
      ? partial<Service>({ spec: { clusterIP: `10.96.0.${namespace?.slice(5)}` } })
      : undefined;
  const aliases = (...urls: string[]) => inClusterAliases(directory(...urls), own, 'cluster.local', service);

  it("aliases the host name to the Tessera's cluster IP", () => {
    const within = 'https://tessera.demo-2.svc.cluster.local:9000/';
    expect(aliases('https://a.example:9000/', 'https://b.example:9000/', within, 'https://e.example:9000/')).toEqual([
      { ip: '10.96.0.1', hostnames: ['b.example'] },
    ]);
  });

  it('gets no alias if it is shared or is an IP address', () => {
    expect(aliases('https://a.example:1/', 'https://b.example:1/', 'https://b.example:2/')).toEqual([]);
    expect(aliases('https://a.example:1/', 'https://203.0.113.7:1/', 'https://[2001:db8::7]:1/')).toEqual([]);
  });
});

it('the URL, the certificate and the configuration use a custom cluster domain', () => {
  const of = observe({ operator: { ...observe().operator, clusterDomain: 'corp.example' } });
  const host = 'alpha-tessera.demo-alpha.svc.corp.example';
  expect(knownUrl(of.tessera, 'corp.example')).toBe(`https://${host}:9000/`);
  expect(certificateNames(parentOf(of)).dnsNames).toEqual(['alpha-tessera.demo-alpha.svc', host]);
  expect(tesseraConfig(parentOf(of), planOf(of)).serverConfigs[0]?.serverAddress).toBe(`https://${host}:9000`);
});
