import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { hostedNamespaces, tesseraNamespaceOf } from '@quorum-operator/common/api/membership.ts';
import { QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { type MembersCa, membersCa } from '@quorum-operator/operator/controllers/consortium/build/ca-config-map.ts';
import { gatherImport } from '@quorum-operator/operator/controllers/consortium/gather.ts';
import { parseWithFlags } from '@quorum-operator/operator/controllers/consortium/genesis-import.ts';
import type { KnownGenesis } from '@quorum-operator/operator/controllers/consortium/genesis-source.ts';
import { memberDirectory } from '@quorum-operator/operator/controllers/consortium/members.ts';
import type { Observation, ObservedNode } from '@quorum-operator/operator/controllers/consortium/observation.ts';
import { type ForkPlan, planForks } from '@quorum-operator/operator/controllers/consortium/transitions/plan.ts';
import { memberBundles } from '@quorum-operator/operator/controllers/consortium/trust.ts';
import { listAccepted } from '@quorum-operator/operator/domain/directory/accepted.ts';
import { namespacesOf } from '@quorum-operator/operator/domain/directory/claims.ts';
import type { MemberDirectory } from '@quorum-operator/operator/domain/directory/directory.ts';
import type { GenesisReading } from '@quorum-operator/operator/domain/gateway/inputs.ts';
import { type Applied, OPERATOR } from '../../manifests/relations/applied.ts';
import { standInCertificate, standInIdentity } from './stand-ins.ts';

/** The inputs that a Consortium's controller publishes for the pods of its network. */
export interface Published {
  readonly observation: Observation;
  readonly forks: ForkPlan;
  readonly directory: MemberDirectory;
  readonly membersCa: MembersCa;
  /** The genesis without the Consortium's transitions, which a signer's own pods use. */
  readonly genesis: GenesisReading;
  readonly chainConfiguration: GenesisReading;
}

/** @param earlier the result for the same Consortium before the change */
export async function publish(
  applied: Applied,
  consortium: Consortium,
  now: Date,
  earlier?: Published,
): Promise<Published> {
  const observation = observe(applied, consortium, now, earlier?.directory);
  if (earlier && consortium.spec.suspend) return { ...earlier, observation };
  const known = await genesisOf(applied, consortium);
  const forks = planForks(observation, known);
  const { chainId, genesis: source } = consortium.spec;
  const { sha256, configHash } = known;
  const genesis = { chainId, gasLimit: known.gasLimit ?? String(source.create?.gasLimit ?? 0), sha256, configHash };
  return {
    observation,
    forks,
    directory: memberDirectory(observation)!,
    membersCa: membersCa(memberBundles(observation)!),
    genesis,
    chainConfiguration: { ...genesis, ...forks.configuration, configMap: forks.configMap },
  };
}

function observe(applied: Applied, consortium: Consortium, now: Date, stored?: MemberDirectory): Observation {
  const { informers } = applied;
  const namespaces = hostedNamespaces(consortium);
  const organizations = consortium.spec.organizations.flatMap((organization) => {
    const { name } = organization;
    const [namespace, tesseraNamespace] = [namespaces.get(name), tesseraNamespaceOf(consortium, organization)];
    if (namespace === undefined) return [];
    const tesseraNodes = [...new Set([namespace, tesseraNamespace ?? namespace])]
      .flatMap((one) => listAccepted(informers, TESSERANODES, one))
      .filter(({ spec }) => spec.consortiumRef.name === consortium.metadata.name && spec.organization === name);
    const ca = { kind: 'present', value: standInCertificate(name) } as const;
    return { name, namespace, tesseraNamespace, ca, tesseraNodes };
  });
  const nodes = organizations.flatMap(({ name, namespace }) => nodesOf(applied, consortium, name, namespace));
  // No function that is called here reads the operator's CA.
  const observation: Omit<Observation, 'operatorCa'> = {
    consortium,
    now,
    operator: OPERATOR,
    trustSpreadSeconds: 0,
    claims: [],
    organizations,
    nodes,
    stored,
  };
  return observation as Observation;
}

function nodesOf(
  { informers }: Applied,
  consortium: Consortium,
  organization: string,
  namespace: string,
): ObservedNode[] {
  const { spec, status, metadata } = consortium;
  const nodes = listAccepted(informers, QUORUMNODES, namespace).filter(
    (node) => node.spec.consortiumRef.name === metadata.name && node.spec.organization === organization,
  );
  const declared = spec.validators.flatMap((entry) => (entry.organization === organization && entry.node) || []);
  return [...new Set([...declared, ...nodes.map((node) => node.metadata.name)])].map((name) => {
    const quorumNode = nodes.find((node) => node.metadata.name === name);
    const record = status?.validators?.find((one) => one.organization === organization && one.node === name);
    const value = standInIdentity(quorumNode ?? { metadata: { namespace, name }, status: record });
    const place = { organization, namespace, name, clusterIP: '192.0.2.1', volume: false };
    return { ...place, declared: declared.includes(name), key: { kind: 'present', value }, quorumNode };
  });
}

/** A created genesis never changes and has no transitions, so a stand-in with its timestamp is enough. */
async function genesisOf(applied: Applied, consortium: Consortium): Promise<KnownGenesis & { gasLimit?: string }> {
  const { spec, status, metadata } = consortium;
  const source = await gatherImport(applied, consortium);
  const key = { namespace: namespacesOf(consortium)[0]?.namespace, name: objectNames.genesis(metadata.name) };
  const text = storedGenesis(applied.informers.of(CONFIGMAPS).get(key)) ?? (source?.kind === 'text' && source.text);
  const imported = text ? parseWithFlags(text, spec) : undefined;
  const known = { kind: 'known', chainId: spec.chainId, validators: [], verdicts: [] } as const;
  if (imported?.kind === 'genesis') {
    const { json, sha256, configHash, gasLimit, consensus, effective } = imported;
    return {
      ...known,
      text: json,
      sha256,
      configHash,
      gasLimit,
      consensus,
      initializesOnce: effective.initializesOnce,
    };
  }
  const timestamp = Math.floor(Date.parse(metadata.creationTimestamp ?? '') / 1000);
  const standIn = JSON.stringify({ config: {}, timestamp });
  return { ...known, text: standIn, sha256: 'genesis', configHash: 'genesis', consensus: status?.genesis?.consensus };
}
