import { kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import type { SignerObservation } from '@quorum-operator/operator/controllers/hsm-signer/observation.ts';
import { tokenStatus } from '@quorum-operator/operator/controllers/hsm-signer/status.ts';
import { parentOf } from '@quorum-operator/operator/controllers/tessera-node/plan.ts';
import { peerUrl } from '@quorum-operator/operator/domain/tessera/parent.ts';
import { titleOf } from '../../manifests/identify.ts';
import type { Problem } from '../../manifests/problem.ts';
import { type Applied, apply, OPERATOR } from '../../manifests/relations/applied.ts';
import { relationProblems } from '../../manifests/relations/check.ts';
import { byTitle, networkOf, ofKind, type Resource, type Revision } from '../revision.ts';
import { type Published, publish } from './consortium.ts';
import { assumedToken, standInIdentity, standInService } from './stand-ins.ts';
import { nodeWorkload, type Surroundings, signerWorkloads, tesseraWorkload, type Workload } from './workloads.ts';

/** A revision once the operator has done all that it can. */
export interface Settled extends Revision {
  readonly applied: Applied;
  /** By title of the resource. */
  readonly problems: ReadonlyMap<string, readonly Problem[]>;
  /** By name of the Consortium. */
  readonly published: ReadonlyMap<string, Published>;
  /** By title of the StatefulSet or Deployment. A resource that is held back keeps its earlier workloads. */
  readonly workloads: ReadonlyMap<string, Workload>;
  /** Titles of the resources whose pods the operator does not update, because they are stalled or suspended. */
  readonly held: ReadonlySet<string>;
  readonly operator: Surroundings['operator'];
}

/** Scopes of the operator's findings that keep each kind of workload as it is. */
const HELD_BY: Readonly<Record<Workload['kind'], readonly (string | undefined)[]>> = {
  node: ['children', 'template'],
  tessera: ['children', 'template'],
  signer: ['children', 'template', 'pods'],
  database: ['children', 'database'],
};

/** @param earlier the revision that this one is applied to */
export async function settle(revision: Revision, now: Date, earlier?: Settled): Promise<Settled> {
  const resources = byTitle([...revision.resources.values()].map(withAssumedStatus));
  const applied = apply([...revision.context.values(), ...resources.values()]);
  const problems = new Map<string, Problem[]>();
  for (const [title, resource] of resources) problems.set(title, await problemsOf(applied, resource));
  const published = new Map<string, Published>();
  for (const consortium of ofKind({ resources }, 'Consortium')) {
    const { name } = consortium.metadata;
    published.set(name, await publish(applied, consortium, now, earlier?.published.get(name)));
  }
  const operator = earlier?.operator ?? { ...OPERATOR, ...revision.defaultImages };
  const workloads: Workload[] = [];
  const held = new Set<string>();
  const previous = Map.groupBy(earlier?.workloads.values() ?? [], ({ owner }) => titleOf(owner));
  for (const [title, resource] of resources) {
    const own = previous.get(title) ?? [];
    const isHeld = (kind: Workload['kind']): boolean =>
      (resource.kind === 'QuorumNode' && resource.spec.suspend === true) ||
      problems.get(title)!.some(({ blocks }) => HELD_BY[kind].includes(blocks));
    const network = published.get(networkOf(resource));
    const isStopped = !network || isHeld(resource.kind === 'HsmSigner' ? 'database' : 'node');
    const built = isStopped ? own : await workloadsOf({ applied, published: network, operator }, resource, own[0]);
    if (isStopped || built.some(({ kind }) => isHeld(kind))) held.add(title);
    workloads.push(...built.flatMap((one) => (isHeld(one.kind) ? own.filter(({ kind }) => kind === one.kind) : one)));
  }
  const byObject = new Map(workloads.map((one) => [titleOf(one.object), one]));
  return { ...revision, resources, applied, problems, published, workloads: byObject, held, operator };
}

async function workloadsOf(around: Surroundings, resource: Resource, earlier?: Workload): Promise<Workload[]> {
  if (resource.kind === 'QuorumNode') return [nodeWorkload(around, resource)];
  if (resource.kind === 'TesseraNode') return [await tesseraWorkload(around, resource, earlier)];
  return resource.kind === 'HsmSigner' ? signerWorkloads(around, resource) : [];
}

/** Leaves out KeyLost, which the operator's decisions report because they are given no Secret. */
async function problemsOf(applied: Applied, resource: Resource): Promise<Problem[]> {
  const { resource: type } = kindDefinitions.find((one) => one.resource.kind === resource.kind)!;
  const problems = await relationProblems(applied, type, resource);
  return problems.filter(({ reason }) => reason !== 'KeyLost');
}

/** Adds a UID for the builders, and the parts of a status that follow from the spec, and that other resources' pods depend on. */
function withAssumedStatus(resource: Resource): Resource {
  // An earlier stall says nothing about this revision.
  const conditions = resource.status?.conditions?.filter(({ type }) => type !== 'Stalled');
  const metadata = { ...resource.metadata, uid: titleOf(resource) };
  const withStatus = (status: object = {}): Resource =>
    ({ ...resource, metadata, status: { ...resource.status, conditions, ...status } }) as Resource;
  switch (resource.kind) {
    case 'QuorumNode':
      return withStatus({ address: standInIdentity(resource).address });
    case 'TesseraNode': {
      const parent = parentOf({ tessera: resource, externalService: standInService(resource), operator: OPERATOR });
      return withStatus({ url: peerUrl(parent) });
    }
    case 'HsmSigner': {
      const signer = { ...resource, status: { ...resource.status, replacement: undefined } };
      const token = { kind: 'made', file: assumedToken(resource) } as const;
      return withStatus({ replacement: undefined, ...tokenStatus({ signer, token } as SignerObservation, []) });
    }
    default:
      return withStatus();
  }
}
