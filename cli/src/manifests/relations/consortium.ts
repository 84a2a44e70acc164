import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { hostedNamespaces } from '@quorum-operator/common/api/membership.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { gasHasPrice } from '@quorum-operator/common/ethereum/gas-price.ts';
import { CONFIGMAPS, NAMESPACES } from '@quorum-operator/common/kube/resources.ts';
import { decide } from '@quorum-operator/operator/controllers/consortium/decide.ts';
import { gatherImport } from '@quorum-operator/operator/controllers/consortium/gather.ts';
import { parseWithFlags } from '@quorum-operator/operator/controllers/consortium/genesis-import.ts';
import type { KnownGenesis } from '@quorum-operator/operator/controllers/consortium/genesis-source.ts';
import type { Observation } from '@quorum-operator/operator/controllers/consortium/observation.ts';
import { decideForks } from '@quorum-operator/operator/controllers/consortium/transitions/decide.ts';
import { forkBlocks } from '@quorum-operator/operator/domain/consensus/forks.ts';
import { decideClaims } from '@quorum-operator/operator/domain/directory/claims.ts';
import { hibernationRefusal } from '@quorum-operator/operator/domain/hibernation/refusal.ts';
import type { Problem } from '../problem.ts';
import { type Applied, OPERATOR } from './applied.ts';
import { error, type Fields, lastingProblems } from './findings.ts';

const FIELDS: Fields = {
  AuthorityShared: 'spec.issuerRef',
  ConsensusMismatch: 'spec.consensus',
  ConsensusUnsupported: 'spec.genesis',
  DiscoveryUnsupported: 'spec.discovery',
};

export async function consortiumProblems(applied: Applied, consortium: Consortium): Promise<Problem[]> {
  const { informers } = applied;
  const namespaces = informers.of(NAMESPACES).list();
  const byName = new Map(namespaces.map((namespace) => [namespace.metadata.name, namespace]));
  const claims = decideClaims(consortium, informers.of(CONSORTIUMS).list(), byName);
  const imported = await gatherImport(applied, consortium);
  // No decision reads the operator's CA. The claims are reported below, each at the entry of its organization.
  const observation: Omit<Observation, 'operatorCa'> = {
    consortium,
    imported,
    now: new Date(),
    operator: OPERATOR,
    trustSpreadSeconds: 0,
    claims: [],
    organizations: [],
    nodes: [],
  };
  const { findings, genesis } = decide(observation as Observation);
  const refusal = hibernationRefusal(consortium);
  const source = consortium.spec.genesis.import?.configMapRef;
  return [
    ...claims.flatMap(({ finding, organization }) => {
      if (!finding) return [];
      const field = `spec.organizations[${consortium.spec.organizations.indexOf(organization)}]`;
      return error(finding.reason, field, finding.message);
    }),
    ...lastingProblems(findings, FIELDS),
    ...(refusal ? [error(refusal.reason, 'spec.hibernate', refusal.message)] : []),
    ...(imported?.kind === 'missing' && source && informers.of(CONFIGMAPS).get(source)
      ? [error('GenesisSourceNotFound', 'spec.genesis.import.configMapRef', imported.message)]
      : []),
    ...(genesis.kind === 'known' ? refusedTransitions(consortium, genesis) : []),
    ...absentValidators(applied, consortium),
  ];
}

/** Judges the transitions as for a chain without blocks, so that only the genesis can refuse them. */
function refusedTransitions({ spec }: Consortium, genesis: KnownGenesis): Problem[] {
  const { refusal } = decideForks({
    declared: spec.transitions ?? [],
    recorded: [],
    stored: new Set(),
    ofGenesis: forkBlocks(genesis.text),
    initializesOnce: genesis.initializesOnce,
    old: false,
    network: { ...spec.consensus, validators: spec.validators.length, members: 0 },
  });
  return refusal === undefined ? [] : [error('TransitionRefused', 'spec.transitions', refusal)];
}

function absentValidators({ informers }: Applied, consortium: Consortium): Problem[] {
  const namespaces = hostedNamespaces(consortium);
  return consortium.spec.validators.flatMap(({ organization, node: name }, index) => {
    const namespace = namespaces.get(organization);
    if (name === undefined || informers.of(QUORUMNODES).get({ namespace, name })) return [];
    const message = `QuorumNode ${name} does not exist in namespace ${namespace}. Create it, or correct the entry.`;
    return error('ValidatorsNotReady', `spec.validators[${index}].node`, message, 'QuorumNode');
  });
}

/** Whether gas has a price now or later. A genesis that the operator creates has none. */
export async function chargesGas(applied: Applied, consortium: Consortium): Promise<boolean> {
  const imported = await gatherImport(applied, consortium);
  const genesis = imported?.kind === 'text' ? parseWithFlags(imported.text, consortium.spec) : undefined;
  return genesis?.kind === 'genesis' && gasHasPrice(genesis.effective.config, Number.POSITIVE_INFINITY);
}
