/**
 * Plans each kind of edit in random order, applies it, and compares the restarts and their order, the validator set,
 * the refusals and the stalls. The kubelet and the chain are stand-ins.
 */
import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { ApiClient, type Manifest, objectPath } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { StandInCluster } from '@quorum-operator/operator/test/rollout/stand-in-cluster.ts';
import { afterAll, beforeAll, type ExpectStatic, test } from 'vitest';
import { Manifests, transitionAt } from '../../test/plan/network.ts';
import { titleOf } from '../manifests/identify.ts';
import type { Plan } from './effect.ts';
import { planChanges } from './plan.ts';
import { readCluster } from './sources/cluster.ts';

const SEEDS = (process.env.QUORUM_SEEDS ?? '1').split(',').map(Number);
const NETWORKS = 3;
/** Time without a restart or a new reason, after which the operator counts as done. It polls a rollout every 5 s. */
const QUIET_MS = 8_000;

type Pick = <T>(choices: readonly T[]) => T;
type Edit = (network: Manifests, pick: Pick, count: number) => void;

const NODES = ['alpha-member', 'bravo-member', 'alpha-validator', 'charlie-validator'];
const SIGNERS = ['alpha-signer', 'bravo-signer'];

/** Edits that stay. `count` differs each time. */
const EDITS: Record<string, Edit> = {
  image: (network, pick, count) => network.set(pick(NODES), { image: `test.local/quorum:${count}` }),
  'the default image, written out': (network) => network.set('delta-validator', { image: 'test.local/quorum:1' }),
  'images of a member and a validator': (network, _, count) => {
    for (const name of ['bravo-validator', 'bravo-member']) network.set(name, { image: `test.local/quorum:${count}` });
  },
  'rate limit': (network, pick, count) => network.set(pick(NODES), { rpc: { limits: { burst: 1000 + count } } }),
  'clients of a node': (network, _, count) =>
    network.set('bravo-validator', { rpc: { clients: [{ namespace: `apps-${count}` }] } }),
  'pod label': (network, pick, count) =>
    network.set(pick([...NODES, ...SIGNERS, 'alpha-tessera']), { pod: { labels: { team: `t${count}` } } }),
  exposure: (network, pick, count) =>
    network.set(pick(['bravo-member', 'alpha-tessera']), {
      exposure: { type: 'Address', address: `192.0.2.${count}` },
    }),
  'deletion policy': (network, pick) => network.set(pick(SIGNERS), { deletionPolicy: 'Delete' }),
  'geth setting': (network, _, count) => network.set(network.name, { geth: { rpcGasCap: 30_000_000 + count } }),
  contact: (network, _, count) =>
    Object.assign(network.consortium.spec.organizations[2], { contact: `${count}@example.com` }),
  jurisdiction: (network, pick, count) =>
    Object.assign(pick<object>(network.consortium.spec.organizations.slice(0, 2)), { jurisdictions: [`eu-${count}`] }),
  'distant transition': (network, _, count) =>
    network.set(network.name, { transitions: [transitionAt(1_000_000 + count)] }),
  policy: (network, pick, count) => network.named(pick(SIGNERS)).spec.policies[0].roles.push(`role-${count}`),
  sessions: (network, pick, count) => network.set(pick(SIGNERS), { sessions: { maxMinutes: 100 + count } }),
  account: (network, pick, count) => {
    const { spec } = network.named(pick(SIGNERS));
    spec.keys = [...(spec.keys ?? [{ name: 'default' }]), { name: `key-${count}` }];
  },
  replicas: (network) => network.set('bravo-signer', { replicas: 3 }),
  'Postgres image': (network, pick, count) =>
    Object.assign(network.named(pick(SIGNERS)).spec.database.provision, { image: `test.local/postgres:${count}` }),
  'Tessera image': (network, _, count) => network.set('alpha-tessera', { image: `test.local/tessera:${count}` }),
  'Tessera key': (network, _, count) =>
    network
      .named('alpha-tessera')
      .spec.keys.push({ name: `key-${count}`, secretRef: { name: `key-${count}`, generate: true } }),
  'Tessera key rotation': (network, _, count) =>
    Object.assign(network.named('alpha-tessera').metadata, {
      annotations: { 'quorum-operator.io/rotate-key': `${count}` },
    }),
  'another Tessera': (network, pick) => network.addTessera(pick(['bravo', 'charlie'])),
  'another member': (network, _, count) => network.add('QuorumNode', `delta-member${count}`, { role: 'Member' }),
};

/** Edits that the next step reverts. */
const TRIALS: Record<string, Edit> = {
  'another validator': (network, pick, count) => network.addValidator(`${pick(['alpha', 'delta'])}-second${count}`),
  'mistyped signer': (network) =>
    network.set('alpha-member', { signerRef: { name: 'singer' }, logging: { verbosity: 5 } }),
  'mistyped Tessera': (network) => network.set('bravo-member', { tesseraRef: { name: 'tesera' } }),
  'past transition': (network) =>
    network.set(network.name, { transitions: [transitionAt(900), ...(network.consortium.spec.transitions ?? [])] }),
  'one validator entry': (network) => network.consortium.spec.validators.splice(1),
  'network ID': (network) => network.set(network.name, { networkId: 7 }),
  'chain ID': (network) => network.set(network.name, { chainId: 7 }),
  'smaller volume': (network) => network.set('alpha-member', { storage: { size: '500Mi' } }),
  'larger volume': (network) => network.set('alpha-member', { storage: { size: '5Gi' } }),
  'unknown time zone': (network, pick) =>
    Object.assign(network.named(pick(SIGNERS)).spec.policies[0], { timeZone: 'Europe/Atlantis' }),
  'replaced Tessera key': (network) =>
    network.set('alpha-tessera', { keys: [{ name: 'other', secretRef: { name: 'other', generate: true } }] }),
};

/** A deleted validator cannot return, so this ends each network's sequence. */
const LAST: Edit = (network, pick) => network.remove(pick(['charlie-validator', 'delta-validator']));

/** Reasons that follow from another resource's problem, or from the stand-in gateways, which have no signer. */
const INCIDENTAL = new Set(['ValidatorsNotReady', 'MembersNotReady', 'PoliciesPending']);

const cluster = new StandInCluster();
const prefix = `pl${Date.now().toString(36)}`;
let api: ApiClient;

beforeAll(async () => {
  await cluster.start(apiServer().kubeconfig, prefix);
  api = new ApiClient(apiServer().kubeconfig);
});

afterAll(async () => {
  api?.close();
  await cluster.stop();
});

function resourcesOf(name: string): Manifest[] {
  const all: Manifest[] = [CONSORTIUMS, QUORUMNODES, TESSERANODES, HSMSIGNERS].flatMap((type) =>
    cluster.informers.of<Manifest>(type).list(),
  );
  return all.filter(({ metadata, spec }) => (spec.consortiumRef ?? metadata).name === name);
}

/** Lists each condition that is not as it should be, as `<resource> <reason>`. */
function reported(name: string): string[] {
  const found = resourcesOf(name).flatMap((resource) => {
    const { conditions = [] } = resource.status ?? {};
    const { observedGeneration } = conditions.find(({ type }: Manifest) => type === 'Ready') ?? {};
    if (observedGeneration !== resource.metadata.generation) return `${titleOf(resource)} NotObserved`;
    return conditions
      .filter(({ type, status }: Manifest) => (type === 'Stalled' ? status === 'True' : status === 'False'))
      .filter(
        ({ type, reason }: Manifest) =>
          ['Ready', 'Stalled', 'Applied'].includes(type) || reason === 'TransitionRefused',
      )
      .flatMap(({ reason }: Manifest) => (INCIDENTAL.has(reason) ? [] : `${titleOf(resource)} ${reason}`));
  });
  return [...new Set(found)].sort();
}

/** Applies and prunes as a GitOps tool does. Returns the resources that the API server refused. */
async function apply(network: Manifests): Promise<string[]> {
  const refused: string[] = [];
  for (const manifest of JSON.parse(JSON.stringify(network.all))) {
    const reply = await until(
      async () => {
        const sent = await api.apply(manifest);
        return sent.status === 404 ? undefined : sent;
      },
      `the namespace of ${titleOf(manifest)} exists`,
      60_000,
    );
    if (reply.status >= 400) refused.push(titleOf(manifest));
  }
  for (const resource of resourcesOf(network.name)) {
    if (!network.named(resource.metadata.name)) await api.request('DELETE', objectPath(resource));
  }
  return refused;
}

function predicted({ effects }: Plan, validators: number) {
  const errors = effects.filter(({ severity }) => severity === 'Error');
  const isByServer = ({ reason }: { reason: string }) => /^(FieldValue|RefusedByCluster)/.test(reason);
  const details = (reason: string): Manifest[] =>
    effects.filter((one) => one.reason === reason).map((one) => one.details);
  return {
    refused: [...new Set(errors.filter(isByServer).map(({ resource }) => resource))],
    reported: errors
      .filter((one) => !isByServer(one))
      .map(({ resource, reason }) => `${resource} ${reason}`)
      .sort(),
    restarted: [...new Set(details('Restart').map(({ workload }) => workload))].sort(),
    validators: details('ValidatorSet')[0]?.after.validators ?? validators,
  };
}

async function planAndApply(expect: ExpectStatic, network: Manifests, step: string): Promise<void> {
  const { name, input } = network;
  const plan = await planChanges(await readCluster(cluster.client, input), input, { prune: true });
  const expected = predicted(plan, cluster.chains.validators(name).length);
  const start = cluster.restarts.length;
  const refused = await apply(network);
  const restarts = () =>
    cluster.restarts
      .slice(start)
      .filter(({ metadata }) => metadata.namespace!.startsWith(`${name}-`))
      .map(titleOf);
  const observed = () => ({
    refused,
    reported: reported(name),
    restarted: [...new Set(restarts())].sort(),
    validators: cluster.chains.validators(name).length,
  });
  const message = `${step}: ${JSON.stringify(plan.effects)}`;
  // Only time can show that nothing else follows.
  for (let last = ''; last !== JSON.stringify([observed(), restarts()]); await sleep(QUIET_MS)) {
    await expect.poll(observed, { timeout: 240_000, interval: 500, message }).toEqual(expected);
    last = JSON.stringify([observed(), restarts()]);
  }
  const stages = new Map(plan.effects.map(({ details }: Manifest) => [details?.workload, details?.stage]));
  const order = restarts()
    .map((title) => stages.get(title))
    .filter((stage) => ['Member', 'Validator'].includes(stage));
  expect(order, message).toEqual(order.toSorted());
}

const runs = SEEDS.flatMap((seed) => Array.from({ length: NETWORKS }, (_, part) => [seed, part]));

test.concurrent.for(runs)(
  'seed %i, network %i: the operator restarts, votes, refuses and stalls as each plan predicts',
  { timeout: 1_500_000 },
  async ([seed, part], { expect }) => {
    let count = 1;
    const random = (text: string): number => hash('sha256', `${seed} ${text}`, 'buffer').readUInt32BE();
    const pick: Pick = (choices) => choices[random(`${part} ${count} ${choices.length}`) % choices.length]!;
    const steps = Object.keys({ ...EDITS, ...TRIALS }).sort((one, other) => random(one) - random(other));
    const network = new Manifests(`${prefix}-${seed}-${part}`);
    expect(await apply(network)).toEqual([]);
    await expect.poll(() => reported(network.name), { timeout: 240_000 }).toEqual([]);
    await planAndApply(expect, network, 'no edit');

    for (const step of steps.filter((_, index) => index % NETWORKS === part)) {
      const edited = step in TRIALS ? network.copy() : network;
      (TRIALS[step] ?? EDITS[step]!)(edited, pick, ++count);
      await planAndApply(expect, edited, step);
      if (edited !== network) await planAndApply(expect, network, `reverted ${step}`);
    }
    LAST(network, pick, ++count);
    await planAndApply(expect, network, 'fourth validator removed');
  },
);
