import { declaresValidators } from '@quorum-operator/common/api/validator-selection.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { configurationDifferences } from '@quorum-operator/common/ethereum/configuration-differences.ts';
import {
  type Control,
  fail,
  failUnmetRequirement,
  firstFailure,
  listed,
  MAX_AGE,
  pass,
  read,
  type Verdict,
} from '../control.ts';
import type { KubeNodeObservation, NodeObservation, Observations } from '../observations.ts';
import { unknownIfSilent } from '../silence.ts';
import { addressOf, atHead, readAll } from './lookups.ts';

const REMEDY_SPREAD =
  'Run at least 4 validators, and spread them so that every organization, Kubernetes node and zone has fewer than a third. Kubernetes nodes without the label topology.kubernetes.io/zone count as one zone.';

/** Kubernetes nodes without a zone label count as one zone. */
const NO_ZONE = '(no zone label)';

/** Validators that the Consortium does not declare count as one organization. */
const UNDECLARED = '(not declared)';

/** Only nodes within this many blocks of the head are compared. A syncing node reports an old validator set. */
const NEAR_BLOCKS = 10;

export const consortiumBft: Control = {
  id: 'consortium.bft',
  sentence: 'The network uses Byzantine fault tolerant consensus when participants do not trust each other.',
  enforcedBy:
    'The operator runs only QBFT and IBFT. In a Production network that was not imported, no organization may have more validators than the network tolerates losing.',
  notObserved:
    'Whether the organizations are independent, and whether zone labels are true. Where validators outside this cluster run. The spread of validators that the Consortium does not select. Administrators of this cluster, who control every validator in it.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { Consortium: (_, observed) => verify(observed) },
};

function verify(observed: Observations): Verdict {
  const status = readAll(observed.nodes, (node) => node.status, 'the status of the nodes');
  if (!status.known) return status.verdict;
  const kubeNodes = read(
    observed.cluster.kubeNodes,
    'the Kubernetes nodes',
    'The operator cannot list Kubernetes nodes. Check its log.',
  );
  if (!kubeNodes.known) return kubeNodes.verdict;
  const reached = status.value.filter(({ value }) => value.reachable);
  const silent = status.value.filter(({ value }) => !value.reachable).map(({ of }) => of);
  const at = status.at;
  const hashes = [...new Set(reached.flatMap(({ value }) => value.genesisHash ?? []))];
  const withoutHash = reached.filter(({ value }) => value.genesisHash === undefined).map(({ of }) => of.name);
  const settings = differentSettings(reached);
  const sets = [...new Set(reached.map(({ value }) => value.validators?.join() ?? ''))];
  const validators = atHead(reached)?.value.validators ?? [];
  const declared = declaresValidators(observed.consortium.declared.spec);
  const tolerated = Math.floor((validators.length - 1) / 3);
  const evidence = `${validators.length} validators, f = ${tolerated}; genesis ${hashes.join(', ')}${withoutHash.length > 0 ? `, not reported by ${listed(withoutHash)}` : ''}`;
  return firstFailure(
    [
      () =>
        silent.length > 0
          ? unknownIfSilent(
              silent,
              fail(
                'not every node reports its configuration',
                'Check why geth does not answer on those nodes.',
                listed(silent.map(({ name }) => name)),
                at,
              ),
            )
          : undefined,
      () =>
        sets.includes('')
          ? fail('istanbul_getValidators returns no validators on a node', 'Run QBFT or IBFT.', evidence, at)
          : undefined,
      () =>
        hashes.length !== 1
          ? fail(
              'nodes run on different genesis blocks',
              'Compare the genesis hashes of the nodes. One of them belongs to another network.',
              evidence,
              at,
            )
          : undefined,
      () =>
        settings.length > 0
          ? fail(
              'nodes run with different consensus settings',
              'Roll out the current genesis to all nodes.',
              listed(settings),
              at,
            )
          : undefined,
      // Pending, because nodes queried a moment apart can differ after a vote. It comes before the checks that
      // Development relaxes, which would hide it.
      () =>
        validatorSets(reached).size > 1
          ? {
              ...fail(
                'nodes report different validators',
                'Compare istanbul_getValidators of the nodes at the same block. Some nodes may follow another chain.',
                listed([...validatorSets(reached).values()]),
                at,
              ),
              pending: true,
            }
          : undefined,
      () =>
        tolerated < 1
          ? failUnmetRequirement('spread', 'no faulty validator is tolerated', REMEDY_SPREAD, evidence, at)
          : undefined,
      () => {
        if (!declared) return undefined;
        const over = concentrations(observed, kubeNodes.value, validators, tolerated);
        return over.length > 0
          ? failUnmetRequirement(
              'spread',
              `one ${[...new Set(over.map(({ what }) => what))].join(' or ')} has more validators than the network tolerates losing`,
              REMEDY_SPREAD,
              listed(over.map(({ shown }) => shown)),
              at,
            )
          : undefined;
      },
    ],
    () =>
      pass(
        declared
          ? 'the network tolerates losing any one organization, Kubernetes node or zone'
          : 'the network tolerates a faulty validator; others run the validators, so their spread is not checked',
        evidence,
        at,
        kubeNodes.at,
      ),
  );
}

type Reached = readonly { readonly of: NodeObservation; readonly value: NodeStatus }[];

/**
 * Lists the consensus settings that differ between the running geths. If a node's evidence lacks them, the gateways'
 * configuration hashes are compared too.
 */
function differentSettings(reached: Reached): string[] {
  const reported = reached.flatMap(({ of: { name, evidence } }) => {
    const config = evidence !== undefined && 'value' in evidence ? evidence.value.door?.chainConfiguration : undefined;
    return config === undefined ? [] : [{ name, config: config as Configuration }];
  });
  const [first, ...others] = reported;
  const found = others.flatMap(({ name, config }) =>
    configurationDifferences(first!.config, config).map((setting) => `${name}: ${setting}`),
  );
  if (found.length > 0 || reported.length === reached.length) return found;
  const configHashes = new Set(reached.flatMap(({ value }) => value.configHash ?? []));
  return configHashes.size > 1 ? [...configHashes] : [];
}
type Configuration = Parameters<typeof configurationDifferences>[0];

/** Maps each validator set that nodes near the head report to a description of one such node. */
function validatorSets(reached: Reached): Map<string, string> {
  const head = Math.max(...reached.map(({ value }) => value.blockNumber ?? 0));
  const near = reached.filter(({ value }) => (value.blockNumber ?? Number.NEGATIVE_INFINITY) >= head - NEAR_BLOCKS);
  return new Map(
    near.map(({ of, value: { validators = [] } }) => [
      validators.toSorted().join(),
      `${of.name}: ${validators.length} validators`,
    ]),
  );
}

/** Lists the organizations, Kubernetes nodes and zones that have more than `f` validators. */
function concentrations(
  observed: Observations,
  kubeNodes: readonly KubeNodeObservation[],
  validators: readonly string[],
  f: number,
): { what: string; shown: string }[] {
  const zones = new Map(kubeNodes.map(({ name, zone }) => [name, zone]));
  const counts = {
    organization: new Map<string, number>(),
    'Kubernetes node': new Map<string, number>(),
    zone: new Map<string, number>(),
  };
  const count = (map: Map<string, number>, key: string | undefined) => {
    if (key !== undefined) map.set(key, (map.get(key) ?? 0) + 1);
  };
  const nodes = new Map(observed.nodes.flatMap((node) => (addressOf(node) ? [[addressOf(node)!, node] as const] : [])));
  const remote = new Map(
    observed.consortium.declared.spec.validators.flatMap(({ address, organization }) =>
      address === undefined ? [] : [[address.toLowerCase(), organization] as const],
    ),
  );
  for (const address of validators) {
    const node = nodes.get(address);
    count(counts.organization, node?.organization ?? remote.get(address) ?? UNDECLARED);
    const kubeNode = node?.pod !== undefined && 'value' in node.pod ? node.pod.value.kubeNode : undefined;
    count(counts['Kubernetes node'], kubeNode);
    count(counts.zone, kubeNode === undefined ? undefined : (zones.get(kubeNode) ?? NO_ZONE));
  }
  return Object.entries(counts).flatMap(([what, map]) =>
    [...map]
      .filter(([, held]) => held > f)
      .map(([name, held]) => ({ what, shown: `${what} ${name} has ${held} of ${validators.length} validators` })),
  );
}
