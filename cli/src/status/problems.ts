/** Finds a network's problems. Each fault is reported once, at its source, with the resources that it affects. */
import type { Condition } from '@quorum-operator/common/api/common.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { age, count, listed, oneLine } from '../base/table.ts';
import { conditionOf, faultsOf, isReady, qualifiedName, type Resource, warningsOf } from './conditions.ts';

export interface Problem {
  /** All resources that report this reason and message. */
  readonly resources: readonly Resource[];
  readonly text: string;
  /** Condition reason, which is also the name of the runbook. */
  readonly reason?: string | undefined;
  /** RFC 3339. */
  readonly since?: string | undefined;
  readonly affects: readonly Resource[];
  /** IDs of the checklist controls that cannot be checked because of this problem. */
  readonly hides?: readonly string[];
}

interface Fault {
  readonly resource: Resource;
  readonly condition: Condition;
}

const POD_IS_DOWN = ['ContainerFailing', 'DoorUnreachable', 'PodStarting'];
const TESSERA_IS_DOWN = ['TesseraNotReady', 'TransactionManagerLost'];

/** @param resources one Consortium, if it can be read, and its resources */
export function problemsOf(resources: readonly Resource[]): Problem[] {
  const withoutStatus = resources.filter((resource) => conditionOf(resource, 'Ready') === undefined);
  const faults = resources.flatMap((resource) => faultsOf(resource).map((condition) => ({ resource, condition })));
  const causes = new Map(faults.map((fault) => [fault, causesOf(fault, faults, resources)]));
  const roots = faults.filter((fault) => causes.get(fault)!.length === 0);
  const follows = (fault: Fault, root: Fault): boolean =>
    causes.get(fault)!.some((cause) => cause === root || follows(cause, root));
  const affected = (group: readonly Fault[]) =>
    faults.filter((fault) => group.some((root) => follows(fault, root))).map(({ resource }) => resource);
  return [
    ...(withoutStatus.length > 0
      ? [{ resources: withoutStatus, text: 'the operator has not reported a status yet', affects: [] }]
      : []),
    ...groupIdentical(roots).map((group) => problemOf(group, affected(group))),
  ];
}

export function warningsAbout(resources: readonly Resource[]): Problem[] {
  const found = resources.flatMap((resource) => warningsOf(resource).map((condition) => ({ resource, condition })));
  // Omit the age: lastTransitionTime tracks the condition's status, which a warning does not change.
  return groupIdentical(found).map((group) => ({ ...problemOf(group, []), since: undefined }));
}

export function renderProblem({ resources, text, reason, since, affects, hides = [] }: Problem, now: Date): string {
  const names = (all: readonly Resource[]) => listed(all.map((one) => `${one.kind} ${qualifiedName(one)}`));
  return [
    `  ${names(resources)}: ${oneLine(text)}${since === undefined ? '' : ` (${age(new Date(since), now)})`}`,
    ...(affects.length > 0 ? [`    Also affects: ${names(affects)}`] : []),
    ...(hides.length > 0 ? [`    Hides ${count(hides.length, 'checklist control')}: ${oneLine(listed(hides))}`] : []),
    ...(reason === undefined ? [] : [`    Runbook: docs/runbooks/${reason}.md`]),
  ].join('\n');
}

function groupIdentical(faults: readonly Fault[]): Fault[][] {
  return [...Map.groupBy(faults, ({ condition }) => `${condition.reason} ${condition.message}`).values()];
}

function problemOf(group: readonly Fault[], affected: readonly Resource[]): Problem {
  const { type, status, reason, message } = group[0]!.condition;
  const resources = [...new Set(group.map(({ resource }) => resource))];
  return {
    resources,
    text: `${type === 'Ready' || status !== 'False' ? '' : `${type} is False: `}${reason}: ${message}`,
    reason,
    since: group.map(({ condition }) => condition.lastTransitionTime).sort()[0],
    affects: [...new Set(affected)].filter((resource) => !resources.includes(resource)),
  };
}

/**
 * Finds the faults that cause this fault. Empty unless all of its causes are among the shown resources. The rules must
 * not form a cycle.
 */
function causesOf({ resource, condition }: Fault, faults: readonly Fault[], resources: readonly Resource[]): Fault[] {
  const notReady = (kind: string, matches: (other: Resource) => boolean) =>
    faults.filter((one) => one.condition.type === 'Ready' && one.resource.kind === kind && matches(one.resource));
  const { reason } = condition;
  if (reason === 'ValidatorsNotReady') {
    const { spec, status } = resource as Consortium;
    const waiting = spec.validators
      .filter(({ node }) => node !== undefined)
      .filter(
        (one) =>
          !status?.validators?.some((v) => v.ready && v.organization === one.organization && v.node === one.node),
      )
      .map(({ organization, node }) => resources.find((other) => is(other, 'QuorumNode', organization, node)));
    if (waiting.includes(undefined)) return [];
    return notReady('QuorumNode', (node) => waiting.includes(node));
  }
  if (resource.kind === 'QuorumNode') {
    if (reason === 'NetworkIdMismatch' || reason === 'RolloutWaiting') {
      const declared = notReady('Consortium', () => true).filter((one) => one.condition.reason === 'NetworkIdMismatch');
      if (declared.length > 0) return declared;
    }
    const { organization, tesseraRef, signerRef } = (resource as QuorumNode).spec;
    if (TESSERA_IS_DOWN.includes(reason))
      return notReady('TesseraNode', (other) => is(other, 'TesseraNode', organization, tesseraRef?.name));
    if (reason === 'SignerNotReady')
      return notReady('HsmSigner', (other) => is(other, 'HsmSigner', organization, signerRef?.name));
    if (reason === 'BlocksStale') return faults.filter((one) => one.condition.type === 'ChainProgressing');
  }
  if (reason === 'PoliciesPending') {
    const { spec, status } = resource as HsmSigner;
    const pending = (status?.policies?.doors ?? []).filter(({ message }) => message !== undefined);
    const down = (node: string) =>
      notReady('QuorumNode', (other) => is(other, 'QuorumNode', spec.organization, node)).filter((one) =>
        POD_IS_DOWN.includes(one.condition.reason),
      );
    return allFound(pending.map(({ node }) => down(node)));
  }
  if (reason === 'SignersFailing' && (resource as HsmSigner).spec.placement !== 'Deployment') {
    const { name, namespace } = resource.metadata;
    const signs = (node: Resource) =>
      node.metadata.namespace === namespace && (node as QuorumNode).spec.signerRef?.name === name;
    return notReady('QuorumNode', signs).filter((one) => one.condition.reason === 'ContainerFailing');
  }
  if (reason === 'PeersUnreachable' && isReady(resource)) {
    const peers = ((resource as TesseraNode).status?.peers?.unreachable ?? []).map((peer) => {
      const [organization, name] = peer.split('/');
      return notReady('TesseraNode', (other) => is(other, 'TesseraNode', organization, name));
    });
    return allFound(peers);
  }
  return [];
}

function allFound(causes: readonly Fault[][]): Fault[] {
  return causes.every((found) => found.length > 0) ? causes.flat() : [];
}

function is(resource: Resource, kind: string, organization: string | undefined, name: string | undefined): boolean {
  const { metadata, spec } = resource as QuorumNode;
  return resource.kind === kind && spec.organization === organization && metadata.name === name;
}
