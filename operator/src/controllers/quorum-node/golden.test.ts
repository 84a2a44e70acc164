import { basename, dirname } from 'node:path';
import { gatewayConfigSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { BuiltIn, PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import { goldenDiff } from '@quorum-operator/common/test/golden-diff.ts';
import { describe, expect, it } from 'vitest';
import {
  demoConsortium,
  externalService,
  hsmSigner,
  identities,
  jwks,
  observe,
  organizations,
  quorumNode,
  tesseraNode,
} from '../../../test/quorum-node/testing.ts';
import { goldenText } from '../../../test/workload/golden.ts';
import { peerService } from '../../domain/consensus/peer-service.ts';
import { gatewayConfigSecret } from '../../domain/gateway/config.ts';
import { peersConfigMap } from '../../domain/gateway/peers.ts';
import { databaseAccess } from '../../domain/gateway/signer.ts';
import { nodeNetworkPolicy } from '../../domain/network/node-policy.ts';
import { podsIn } from '../../domain/workload/networking/network-policy.ts';
import { databaseClaim } from './build/database-claim.ts';
import { disruptionBudget } from './build/disruption-budget.ts';
import { externalPeerService } from './build/external-service.ts';
import { gatewayService } from './build/service.ts';
import { nodeStatefulSet } from './build/stateful-set.ts';
import { decide } from './decide.ts';
import { exposedByService } from './exposure.ts';
import type { NodeObservation } from './observation.ts';
import { accessOf, embeddedDatabaseClaim, gatewayPlanOf, parentOf, podPlanOf } from './plan.ts';

const issuers: NodeObservation['issuers'] = [
  {
    issuer: 'https://login.alpha.example',
    audience: 'quorum-operator:demo:alpha',
    field: 'spec.rpc.issuers[0]',
    keys: { kind: 'ok', jwks },
  },
];

const digest = (name: string) => `registry.example/${name}:24.4.1@sha256:${'d'.repeat(64)}`;

const remoteEnodes = ['198.51.100.4:30303', '192.0.2.9:31303', 'node.echo.example:30303'].map(
  (endpoint, index) => `enode://${String(index + 5).repeat(128)}@${endpoint}?discport=0`,
);

const withEcho = demoConsortium({
  organizations: [
    ...['alpha', 'bravo', 'charlie', 'delta'].map((name) => ({ name, jurisdictions: ['eu-west', 'eu-central'] })),
    { name: 'echo', hosted: false, remote: { cidrs: ['198.51.100.0/24'], enodes: remoteEnodes } },
  ],
});

const segmented = demoConsortium({
  organizations: organizations.map((name) =>
    name === 'alpha' ? { name, transactionManagers: 'Namespace' } : { name },
  ),
});

/** One fixture per feature. The first has a complete golden file; the others have a diff against it. */
const fixtures: Record<string, NodeObservation> = {
  validator: observe(),
  'member-with-tessera-and-signer': observe({
    node: quorumNode(
      {
        role: 'Member',
        tesseraRef: { name: 'alpha-tessera' },
        signerRef: { name: 'alpha-signer' },
        rpc: {
          clients: [
            { namespace: 'quorum-clients' },
            { namespace: 'shop', podSelector: { matchLabels: { app: 'checkout' } } },
          ],
          cors: ['https://app.example.com'],
        },
        storage: { size: '20Gi', storageClassName: 'fast' },
        extraArgs: ['--cache=512'],
      },
      { name: 'alpha-member' },
    ),
    signer: hsmSigner(),
    tessera: tesseraNode(true),
    issuers,
  }),
  'member-with-tessera-in-its-namespace': observe({
    consortium: segmented,
    node: quorumNode(
      {
        role: 'Member',
        tesseraRef: { name: 'alpha-tessera', namespace: 'demo-alpha-tessera' },
        signerRef: { name: 'alpha-signer' },
      },
      { name: 'alpha-member' },
    ),
    signer: hsmSigner(),
    tessera: tesseraNode(true),
  }),
  'embedded-database': observe({
    node: quorumNode({ signerRef: { name: 'alpha-signer' } }),
    signer: hsmSigner({ database: { embedded: {} } }),
  }),
  'load-balancer-and-regions': observe({
    node: quorumNode({ exposure: { type: 'LoadBalancer' } }),
    consortium: withEcho,
    externalService: externalService('LoadBalancer', { ingress: [{ ip: '203.0.113.9' }] }),
  }),
  'node-port': observe({
    node: quorumNode({ exposure: { type: 'NodePort', address: '203.0.113.7' } }),
    consortium: withEcho,
    externalService: externalService('NodePort', { nodePort: 31303 }),
  }),
  'remote-members-without-exposure': observe({ consortium: withEcho }),
  'production-with-remote-members': observe({
    node: quorumNode({
      environment: 'Production',
      image: digest('quorum'),
      exposure: { type: 'Address', address: '203.0.113.7' },
      deletionPolicy: 'Delete',
      signerRef: { name: 'alpha-signer' },
    }),
    consortium: demoConsortium({
      environment: 'Production',
      genesis: { import: { genesis: '{}' } },
      organizations: [
        ...['alpha', 'bravo', 'charlie', 'delta'].map((name) => ({ name })),
        { name: 'echo', hosted: false, remote: { cidrs: ['198.51.100.0/24'], enodes: remoteEnodes } },
      ],
    }),
    signer: hsmSigner({
      environment: 'Production',
      module: {
        image: digest('cloudhsm'),
        path: '/opt/cloudhsm/lib/libcloudhsm_pkcs11.so',
        libraries: ['/opt/cloudhsm/lib/libhelper.so.2'],
        config: { configMapRef: { name: 'cloudhsm' }, secretRef: { name: 'cloudhsm-client' } },
        environment: [{ name: 'VENDOR_CONFIG', value: '/etc/quorum/hsm-config/client.conf' }],
        writablePaths: ['/opt/vendor/sockets'],
        daemon: { command: ['/opt/vendor/daemon'] },
        egress: [{ cidr: '192.0.2.0/28', ports: [2223, 2224] }],
      },
      audit: { anchor: { everyMinutes: 60 } },
      token: { pinSecretRef: { name: 'hsm-pins' } },
      database: {
        postgres: {
          host: 'db.alpha-data.svc',
          name: 'signer',
          user: 'signer',
          certificate: {},
          caConfigMapRef: { name: 'db-ca' },
        },
      },
    }),
  }),
};

function manifests(observation: NodeObservation): BuiltIn[] {
  const parent = parentOf(observation);
  const exposure = observation.node.spec.exposure?.type;
  const { name: node, namespace, consortium, organization } = parent;
  const config = gatewayConfigSecret(parent, gatewayPlanOf(observation));
  const plan = podPlanOf(observation, config.metadata.name);
  return [
    peerService({ node, namespace, consortium, organization }),
    gatewayService(parent),
    ...(exposedByService(exposure) ? [externalPeerService(parent, exposure, accessOf(observation).remote.cidrs)] : []),
    nodeNetworkPolicy(parent, accessOf(observation)),
    disruptionBudget(parent),
    peersConfigMap(parent, observation.directory!, identities.alpha.publicKey),
    config,
    ...(plan.signer?.embeddedDatabaseClaim ? [databaseClaim(parent, embeddedDatabaseClaim(node))] : []),
    nodeStatefulSet(parent, plan),
  ];
}

const podSpecOf = (observation: NodeObservation): PodSpec =>
  manifests(observation).find((one) => one.kind === 'StatefulSet')!.spec.template.spec;

const GATEWAY_VOLUMES = ['hsm-pin', 'hsm-token', 'database-tls', 'door-config'];

it.each(GATEWAY_VOLUMES)('at least one fixture has a volume named %s', (name) => {
  const volumes = Object.values(fixtures).flatMap((one) => podSpecOf(one).volumes);
  expect(volumes).toContainEqual(expect.objectContaining({ name }));
});

describe.each(Object.entries(fixtures))('%s', (name, observation) => {
  it('has no findings', () => expect(decide(observation)).toEqual([]));

  it('matches its golden file', async () => {
    const [base, text] = [goldenText(manifests(fixtures.validator!)), goldenText(manifests(observation))];
    const file = `../../../test/golden/quorum-node/${name}`;
    if (name === 'validator') await expect(text).toMatchFileSnapshot(`${file}.yaml`);
    else await expect(goldenDiff(base, text)).toMatchFileSnapshot(`${file}.diff`);
  });

  it('gets a gateway configuration that the schema accepts unchanged', () => {
    const secret = gatewayConfigSecret(parentOf(observation), gatewayPlanOf(observation));
    const text = Buffer.from(secret.data!['door.json']!, 'base64').toString('utf8');
    expect(gatewayConfigSchema.parse(JSON.parse(text))).toEqual({ ...JSON.parse(text), issuers: [] });
  });

  it('mounts the node key only in geth, and the PIN and token only in the gateway', () => {
    const spec = podSpecOf(observation);
    const mountedIn = (volume: string) =>
      [...spec.initContainers!, ...spec.containers]
        .filter(({ volumeMounts }) => volumeMounts?.some((mount) => mount.name === volume))
        .map((container) => container.name);
    expect(mountedIn('nodekey')).toEqual(['geth']);
    for (const volume of GATEWAY_VOLUMES) {
      expect(['', 'door']).toContain(mountedIn(volume).join());
    }
  });
});

describe("the name of the gateway's configuration Secret", () => {
  const name = (observation: NodeObservation) =>
    gatewayConfigSecret(parentOf(observation), gatewayPlanOf(observation)).metadata.name;

  it('gives the same name for the same configuration', () => expect(name(observe())).toBe(name(observe())));

  it('changes with the configuration', () => {
    const genesis = { ...observe().genesis!, configHash: 'other' };
    expect(name(observe({ genesis }))).not.toBe(name(observe()));
  });

  it('ignores issuers and their keys, so that changing them restarts no pod', () => {
    const rotated = [{ ...issuers[0]!, keys: { kind: 'ok', jwks: { keys: [{ kty: 'RSA', kid: 'two' }] } } }];
    expect(name(observe({ issuers }))).toBe(name(observe()));
    expect(name(observe({ issuers: rotated as typeof issuers }))).toBe(name(observe()));
  });
});

it('tracing changes the manifests only when it is enabled', () => {
  const member = (rpc: object) => observe({ node: quorumNode({ role: 'Member', rpc }) });
  const [plain, off, on] = [{}, { tracing: { enabled: false } }, { tracing: { enabled: true } }].map(member);
  expect(manifests(off!)).toEqual(manifests(plain!));
  expect(goldenText(manifests(plain!))).not.toMatch(/tracing|debug\b(?!\/)/);
  expect(goldenText(manifests(on!))).toContain('admin,debug');
  expect(gatewayPlanOf(on!).tracing).toEqual({ timeoutSeconds: 10, concurrency: 2 });
  expect(goldenText(manifests(on!))).toContain('timeoutSeconds: 10');
});

it('mounts a database password only in the gateway, from an optional Secret, with no client certificate', () => {
  const postgres = { host: 'db', name: 's', user: 'a.b@c', passwordSecretRef: { name: 'rds', key: 'secret' } };
  const node = quorumNode({ signerRef: { name: 'alpha-signer' } });
  const observation = observe({ node, signer: hsmSigner({ database: { postgres } }) });
  expect(decide(observation)).toEqual([]);
  const { volumes, initContainers, containers } = podSpecOf(observation);
  const config = gatewayConfigSecret(parentOf(observation), gatewayPlanOf(observation)).data!['door.json']!;
  const { database } = gatewayConfigSchema.parse(JSON.parse(Buffer.from(config, 'base64').toString())).signer!;
  const secretsAt = (file: string) =>
    [...initContainers!, ...containers].flatMap(({ name, volumeMounts }) =>
      volumeMounts!
        .filter(({ mountPath }) => mountPath === dirname(file))
        .map((mount) => [name, volumes!.find((volume) => volume.name === mount.name)!.secret]),
    );
  if (database.kind !== 'postgres') throw new Error('expected Postgres');
  expect(secretsAt(database.passwordFile!)).toMatchObject([
    ['door', { secretName: 'rds', optional: true, items: [{ key: 'secret', path: basename(database.passwordFile!) }] }],
  ]);
  expect(secretsAt(database.fingerprintKeyFile!)).toMatchObject([
    ['door', { secretName: 'alpha-signer-fingerprint-keys' }],
  ]);
  expect(JSON.stringify([volumes, database])).not.toContain('database-tls');
});

it("limits a signer's egress to an external database to the declared CIDRs", () => {
  const postgres = { host: 'db.example', name: 's', user: 's', certificate: {}, cidrs: ['192.0.2.0/28'] };
  const access = databaseAccess(hsmSigner({ database: { postgres } }));
  expect(access).toEqual({ port: 5432, peers: [{ ipBlock: { cidr: '192.0.2.0/28' } }] });
});

it("limits a signer's egress to an in-cluster database to pods with the declared labels", () => {
  const postgres = { host: 'db.data.svc', name: 's', user: 's', certificate: {}, podLabels: { app: 'postgres' } };
  const access = databaseAccess(hsmSigner({ database: { postgres } }));
  expect(access).toEqual({ port: 5432, peers: [podsIn('data', postgres.podLabels)] });
});
