import { declaredNetworkId } from '@quorum-operator/common/api/network-id.ts';
import { isDeclared } from '@quorum-operator/common/api/validator-set.ts';
import { forkOf } from '@quorum-operator/operator/domain/consensus/forks.ts';
import { haltsAtFirstRestart } from '@quorum-operator/operator/domain/consensus/network-id.ts';
import { admitAll, findingsOf } from '../../manifests/entries.ts';
import { titleOf } from '../../manifests/identify.ts';
import { assumedKeys, standInIdentity } from '../model/stand-ins.ts';
import { type Baseline, byTitle, type Input, networkOf, ofKind, type Resource } from '../revision.ts';

const NEEDS_CLUSTER: readonly string[] = [
  "The running network: the plan assumes that the earlier revision is applied and Ready, and that the chain's validators are the declared ones.",
  "The cluster's admission policies and quotas, and names that other objects have taken.",
];

/** Takes an earlier revision for a network that has been applied and runs. A manifest that is refused is left out. */
export function readBase({ manifests, namespace }: Input): Baseline {
  const { entries, context } = admitAll(manifests, { namespace });
  const resources = byTitle(entries.flatMap(({ admitted }) => (admitted as Resource | undefined) ?? []));
  const refused = entries
    .filter(({ admitted }) => !admitted)
    .flatMap((entry) => findingsOf(entry).slice(0, 1))
    .map(({ file, line, message }) => `The earlier revision's ${file}:${line} is left out: ${message}`);
  return {
    resources: byTitle([...resources.values()].map((one) => asRunning(one, resources))),
    context: byTitle(context),
    unknown: new Set([...refused, ...NEEDS_CLUSTER]),
  };
}

/** Adds the parts of a running resource's status that rules about changes read. */
function asRunning(resource: Resource, all: ReadonlyMap<string, Resource>): Resource {
  const withStatus = (status: object): Resource => ({ ...resource, status }) as Resource;
  if (resource.kind === 'TesseraNode') return withStatus({ keys: assumedKeys(resource), baseline: {} });
  if (resource.kind === 'QuorumNode') {
    const network = all.get(titleOf({ kind: 'Consortium', metadata: resource.spec.consortiumRef }));
    const validator = network?.kind === 'Consortium' && isDeclared(network, resource);
    // Block 0 is the only height that is certain, so only what is too soon for any chain is refused.
    const lastBlock = { number: 0, time: new Date(Date.now() + 3_600_000).toISOString() };
    return withStatus({ address: standInIdentity(resource).address, validator, lastBlock });
  }
  if (resource.kind !== 'Consortium') return resource;
  const { validators, transitions = [] } = resource.spec;
  const nodes = ofKind({ resources: all }, 'QuorumNode')
    .filter((node) => networkOf(node) === resource.metadata.name)
    .map((node) => asRunning(node, all) as typeof node);
  return withStatus({
    genesis: { inUse: true, privacyEnhancements: resource.spec.genesis.create?.privacyEnhancements },
    transitions: transitions.map((fork) => ({ ...forkOf(fork), passed: false })),
    ...(!haltsAtFirstRestart(nodes, validators.length) && { networkId: declaredNetworkId(resource) }),
  });
}
