import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { indexesLedger } from '@quorum-operator/common/api/ledger.ts';
import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import { TESSERA_STATES_FILE, type TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import type { MemberDirectory, MemberTessera } from '../directory/directory.ts';
import { stableJson } from '../workload/children/hash.ts';
import { isServing, podsOf } from './pod-state.ts';

type Peers = NonNullable<TesseraNode['status']>['peers'];

/** A Tessera in this cluster. */
export interface LocalTessera {
  readonly serves: boolean;
  readonly peers: Peers;
  /** See `TesseraState`. */
  readonly keys: string[];
}

/** The name of a Tessera in the `status.peers` of other TesseraNodes. */
export function peerName(organization: string, { name, namespace, url }: MemberTessera): string {
  return `${organization}/${namespace === undefined ? new URL(url).host : name}`;
}

/**
 * Lists the network's Tesseras as an organization sees them. Its own are up while a pod serves, and the others while
 * one of its own reaches them. An organization without a Tessera gets the view of this cluster's Tesseras, without
 * their keys: it sends no private transactions, so a rotation need not rewrite its files.
 */
export function tesseraStates(
  directory: MemberDirectory,
  organization: string,
  read: (key: Key) => LocalTessera,
): TesseraState[] {
  const all = directory.organizations.flatMap(({ name: owner, tesseras }) =>
    tesseras.map((tessera) => ({ owner, tessera })),
  );
  const own = all.filter(({ owner }) => owner === organization);
  const observers = new Map<MemberTessera, LocalTessera>();
  for (const { tessera } of own.length > 0 ? own : all) {
    if (tessera.namespace) observers.set(tessera, read({ name: tessera.name, namespace: tessera.namespace }));
  }
  // The status of a Tessera that does not serve keeps its last peers.
  const reports = [...observers.values()].flatMap(({ serves, peers }) => (serves && peers) || []);
  const reached = new Map([
    ...reports.flatMap(({ unreachable }) => unreachable.map((name) => [name, false] as const)),
    ...reports.flatMap(({ reachable }) => reachable.map((name) => [name, true] as const)),
  ]);
  const keysOf = ({ name, namespace }: MemberTessera) =>
    namespace && own.length > 0 ? read({ name, namespace }).keys : undefined;
  return all.map(({ owner, tessera }) => ({
    name: tessera.name,
    organization: owner,
    url: owner === organization ? `https://${tessera.name}.${tessera.namespace}.svc:${ports.tesseraQ2T}` : tessera.url,
    up: observers.get(tessera)?.serves ?? reached.get(peerName(owner, tessera)),
    keys: keysOf(tessera),
  }));
}

export function readTesseraStates(
  deps: Pick<ControllerDeps, 'informers'>,
  directory: MemberDirectory | undefined,
  organization: string,
): TesseraState[] {
  if (!directory) return [];
  return tesseraStates(directory, organization, (key) => {
    const { peers, publicKeys = [], keys = [] } = deps.informers.of(TESSERANODES).get(key)?.status ?? {};
    const all = new Set([...publicKeys, ...keys.map(({ publicKey }) => publicKey)]);
    return { serves: podsOf(deps, key).some(isServing), peers, keys: [...all] };
  });
}

/** Whether a signer Deployment reads the states: for its ledger, or for the parties of private transactions. */
export function readsTesseraStates(spec: HsmSigner['spec']): boolean {
  return indexesLedger(spec) || spec.host === undefined;
}

export function tesseraStatesFile(states: readonly TesseraState[] = []): Record<string, string> {
  return states.length === 0 ? {} : { [TESSERA_STATES_FILE]: stableJson(states) };
}
