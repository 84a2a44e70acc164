import { gatewayConfigSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
import type {
  ConfigMap,
  Deployment,
  NetworkPolicy,
  Pod,
  PodDisruptionBudget,
  Secret,
  Service,
} from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { createdToken, knownStatus, observation, signer } from '../../../../test/hsm-signer/fixtures.ts';
import {
  demoConsortium,
  directory,
  hsmSigner,
  observe,
  organizations,
  quorumNode,
} from '../../../../test/quorum-node/testing.ts';
import { goldenText } from '../../../../test/workload/golden.ts';
import { inPodSigner, signingPods } from '../../../domain/gateway/signer.ts';
import { accessOf, gatewayPlanOf, parentOf as nodeParentOf, podPlanOf } from '../../quorum-node/plan.ts';
import { signerService } from '../build/service.ts';
import { decide } from '../decide.ts';
import type { DeploymentObservation, SignerObservation } from '../observation.ts';
import { parentOf } from '../parent.ts';
import {
  gatewaysConfigMap,
  signerDeployment,
  signerDisruptionBudget,
  signerGatewaySecret,
  signerNetworkPolicy,
} from './build.ts';
import { podsCondition, podsVerdict } from './decide.ts';
import { deploymentPlanOf } from './plan.ts';

const reading: DeploymentObservation = {
  genesis: { sha256: 'a'.repeat(64), configHash: 'b'.repeat(64), chainId: 83210, gasLimit: '60000000' },
  issuers: [
    {
      issuer: 'https://login.alpha.example',
      audience: 'quorum-operator:demo:alpha',
      field: 'spec.issuers[0]',
      keys: { kind: 'ok', jwks: { keys: [{ kty: 'EC', crv: 'P-256', kid: 'one', x: 'AA', y: 'AA' }] } },
    },
  ],
  gateways: [
    { name: 'alpha-validator', url: 'https://alpha-validator.demo-alpha.svc:8443' },
    { name: 'alpha-member', url: 'https://alpha-member.demo-alpha.svc:8443', tessera: 'alpha-tessera' },
  ],
  directory: directory(),
  pods: [],
};

const spec = { placement: 'Deployment', rpc: { clients: [{ namespace: 'quorum-clients' }] } };
const placed = (changes: Partial<SignerObservation> = {}, more: Record<string, unknown> = {}) =>
  observation({
    signer: signer({ ...spec, ...more }, knownStatus),
    token: createdToken,
    pin: { kind: 'present', missing: [], version: '1' },
    pods: reading,
    ...changes,
  });

function manifests(
  of: SignerObservation,
): [Service, NetworkPolicy, PodDisruptionBudget, ConfigMap, Secret, Deployment] {
  const parent = parentOf(of.signer);
  const plan = deploymentPlanOf(of);
  const secret = signerGatewaySecret(parent, plan.gateway);
  return [
    signerService(parent, signingPods(of.signer)),
    signerNetworkPolicy(parent, of),
    signerDisruptionBudget(parent),
    gatewaysConfigMap(parent, of.pods!.gateways, of.pods!.directory),
    secret,
    signerDeployment(parent, plan, secret.metadata.name),
  ];
}

it("signer pods run the module's daemon, and their gateways inspect its process", () => {
  const module = { image: 'vendor:1', path: '/opt/vendor/module.so', daemon: { command: ['daemon'] } };
  const [, , , , secret, pods] = manifests(placed({}, { module, token: { pinSecretRef: { name: 'pins' } } }));
  expect(pods.spec.template.spec.initContainers).toMatchObject([{ name: 'hsm-module' }, { name: 'hsm-daemon' }]);
  const config = gatewayConfigSchema.parse(JSON.parse(Buffer.from(secret.data!['door.json']!, 'base64').toString()));
  expect(config.evidence.processes).toContainEqual({ container: 'hsm-daemon', uid: 10006 });
});

it('signer pods get spec.gateway.resources', () => {
  const [, , , , , pods] = manifests(placed({}, { gateway: { resources: { limits: { memory: '1Gi' } } } }));
  expect(pods.spec.template.spec.containers).toMatchObject([{ resources: { limits: { memory: '1Gi' } } }]);
});

const deployment = (status: Deployment['status']) =>
  partial<Deployment>({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'alpha-signer', namespace: 'demo-alpha', generation: 2 },
    spec: { replicas: 2 },
    status,
  });

describe('a signer with placement Deployment', () => {
  it('has manifests that match the golden file', async () => {
    await expect(goldenText(manifests(placed()))).toMatchFileSnapshot(
      '../../../../test/golden/hsm-signer/deployment.yaml',
    );
  });

  it('has a valid gateway configuration with a signer and no geth or Tessera', () => {
    const [, , , , secret] = manifests(placed());
    const config = gatewayConfigSchema.parse(JSON.parse(Buffer.from(secret.data!['door.json']!, 'base64').toString()));
    expect(config).toMatchObject({ node: { role: 'Signer' }, upstream: null, signer: { name: 'alpha-signer' } });
    expect(config.tessera).toBeUndefined();
  });

  it("the signer's pods are selected by its Service, and have egress only to gateways and the database", () => {
    const [service, policy, , , , pods] = manifests(placed());
    expect(pods.spec.template.metadata!.labels).toMatchObject(service.spec.selector!);
    const to = policy.spec.egress!.map((rule) => rule.ports![0]?.port);
    expect(to).toEqual([8443, 5432]);
  });

  it("allows ingress from the organization's dedicated Tessera namespace", () => {
    const segmented = demoConsortium({
      organizations: organizations.map((name) => ({ name, transactionManagers: 'Namespace' })),
    });
    const from = (of: SignerObservation) => JSON.stringify(manifests(of)[1].spec.ingress);
    expect(from(placed({ consortium: segmented }))).toContain('demo-alpha-tessera');
    expect(from(placed())).not.toContain('demo-alpha-tessera');
  });

  it('requires separate Kubernetes nodes in Production and prefers them in Development', () => {
    const term = (environment: string) => {
      const parent = { ...parentOf(placed().signer), environment: environment as 'Production' };
      const plan = deploymentPlanOf(placed());
      return signerDeployment(parent, plan, 'x').spec.template.spec.affinity!.podAntiAffinity!;
    };
    expect(Object.keys(term('Production'))).toEqual(['requiredDuringSchedulingIgnoredDuringExecution']);
    expect(Object.keys(term('Development'))).toEqual(['preferredDuringSchedulingIgnoredDuringExecution']);
  });

  it.each([
    ['no finding when all inputs exist', {}, undefined],
    ['GenesisNotReady without a genesis', { pods: { ...reading, genesis: undefined } }, 'GenesisNotReady'],
    [
      "JwksNotFound without an issuer's keys",
      { pods: { ...reading, issuers: [{ ...reading.issuers[0]!, keys: { kind: 'missing', source: 'ConfigMap x' } }] } },
      'JwksNotFound',
    ],
  ] as const)('reports %s', (_, changes, reason) => {
    expect(decide(placed(changes as Partial<SignerObservation>))[0]?.reason).toBe(reason);
  });

  it.each([
    ['no Deployment exists yet', undefined, 'SignersStarting'],
    ['one of two pods is ready', { observedGeneration: 2, readyReplicas: 1, updatedReplicas: 2 }, 'SignersStarting'],
    [
      'both pods are ready but outdated',
      { observedGeneration: 1, readyReplicas: 2, updatedReplicas: 2 },
      'SignersStarting',
    ],
    ['both pods are ready and current', { observedGeneration: 2, readyReplicas: 2, updatedReplicas: 2 }, undefined],
  ])('derives SignersReady when %s', (_, status, reason) => {
    const of = placed({ pods: { ...reading, ...(status ? { deployment: deployment(status) } : {}) } });
    expect(podsVerdict(of)?.reason).toBe(reason);
    expect(podsCondition(of)[0]).toMatchObject({ type: 'SignersReady', status: reason ? 'False' : 'True' });
  });

  it('reports the error of a gateway in a crash loop, also while it runs briefly', () => {
    const lastState = { terminated: { exitCode: 1, message: 'cannot read the door configuration\n' } };
    const containerStatuses = [{ name: 'door', ready: false, restartCount: 3, state: { running: {} }, lastState }];
    const pod = partial<Pod>({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'signer-1' },
      status: { containerStatuses },
    });
    expect(podsVerdict(placed({ pods: { ...reading, pods: [pod] } }))).toMatchObject({
      reason: 'SignersFailing',
      message: expect.stringMatching(/signer-1.*door.*CrashLoopBackOff.*code 1.*cannot read the door configuration$/),
    });
  });

  it('does not report Ready from a Deployment status that predates a change', () => {
    const both = deployment({ observedGeneration: 2, readyReplicas: 2, updatedReplicas: 2 });
    expect(podsVerdict(placed({ pods: { ...reading, deployment: both, changing: true } }))?.reason).toBe(
      'SignersStarting',
    );
  });

  it('sets SignersReady only with placement Deployment', () => {
    expect(podsCondition(observation())).toEqual([]);
    expect(podsVerdict(observation())).toBeUndefined();
  });
});

describe('a node that references a signer with placement Deployment', () => {
  const node = observe({
    node: quorumNode({ signerRef: { name: 'alpha-signer' } }),
    signer: hsmSigner({ placement: 'Deployment' }),
  });

  it('has no signer in its pod or gateway, and no access to the database', () => {
    expect(inPodSigner(node)).toBeUndefined();
    expect(gatewayPlanOf(node).signer).toBeUndefined();
    expect(podPlanOf(node, 'x').signer).toBeUndefined();
    expect(accessOf(node).database).toBeUndefined();
    expect(nodeParentOf(node).signer).toBeUndefined();
  });
});
