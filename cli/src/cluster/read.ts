import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { ChecklistReport } from '@quorum-operator/common/api/checklist-report.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import {
  CHECKLISTREPORTS,
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import type { MemberResource } from '@quorum-operator/common/api/standing.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { type MissingPermission, missingPermission } from '../base/errors.ts';
import { organizationsIn } from './namespaces.ts';

export interface NetworkState {
  readonly consortiums: readonly Consortium[];
  readonly quorumNodes: readonly QuorumNode[];
  readonly tesseraNodes: readonly TesseraNode[];
  readonly hsmSigners: readonly HsmSigner[];
  readonly quorumBackups: readonly QuorumBackup[];
  /** Permissions that the user lacks. The affected resources are omitted. */
  readonly missing: readonly MissingPermission[];
}

export type ChecklistHeartbeat = Pick<ChecklistReport, 'generatedAt' | 'heartbeatSeconds'>;

export interface ListResult<T> {
  readonly items: T[];
  readonly missing: MissingPermission[];
}

/**
 * Lists a kind in the given namespaces, or cluster-wide. RBAC denials are returned in `missing`.
 * @throws KubeApiError for other API errors, KubeConnectionError
 */
export async function listReadable<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  namespaces: readonly string[] = [],
): Promise<ListResult<T>> {
  const scopes = namespaces.length === 0 || !type.namespaced ? [{}] : namespaces.map((namespace) => ({ namespace }));
  const lists = await Promise.all(
    scopes.map(async (scope): Promise<ListResult<T>> => {
      try {
        return { items: (await client.listAll(type, scope)).items, missing: [] };
      } catch (error) {
        const permission = missingPermission(error);
        if (permission === undefined) throw error;
        return { items: [], missing: [permission] };
      }
    }),
  );
  return { items: lists.flatMap(({ items }) => items), missing: lists.flatMap(({ missing }) => missing) };
}

/** Users with only namespaced permissions must pass `namespaces`. Consortiums are cluster-scoped. */
export async function readNetwork(client: KubeClient, namespaces: readonly string[] = []): Promise<NetworkState> {
  const [consortiums, quorumNodes, tesseraNodes, hsmSigners, quorumBackups] = await Promise.all([
    listReadable(client, CONSORTIUMS),
    listReadable(client, QUORUMNODES, namespaces),
    listReadable(client, TESSERANODES, namespaces),
    listReadable(client, HSMSIGNERS, namespaces),
    listReadable(client, QUORUMBACKUPS, namespaces),
  ]);
  return {
    consortiums: consortiums.items,
    quorumNodes: quorumNodes.items,
    tesseraNodes: tesseraNodes.items,
    hsmSigners: hsmSigners.items,
    quorumBackups: quorumBackups.items,
    missing: [consortiums, quorumNodes, tesseraNodes, hsmSigners, quorumBackups].flatMap(({ missing }) => missing),
  };
}

/** Reads each ChecklistReport's heartbeat, keyed by Consortium name. Empty if the user may not list reports. */
export async function readChecklistTimes(client: KubeClient): Promise<ReadonlyMap<string, ChecklistHeartbeat>> {
  const { items } = await listReadable(client, CHECKLISTREPORTS);
  return new Map(
    items.map(({ metadata, generatedAt, heartbeatSeconds }) => [metadata.name, { generatedAt, heartbeatSeconds }]),
  );
}

export function membersOf(state: NetworkState): MemberResource[] {
  return [...state.quorumNodes, ...state.tesseraNodes, ...state.hsmSigners, ...state.quorumBackups];
}

export function withMembers(state: NetworkState, consortium: string): NetworkState {
  const belongs = ({ spec }: MemberResource): boolean => spec.consortiumRef.name === consortium;
  return {
    ...state,
    quorumNodes: state.quorumNodes.filter(belongs),
    tesseraNodes: state.tesseraNodes.filter(belongs),
    hsmSigners: state.hsmSigners.filter(belongs),
    quorumBackups: state.quorumBackups.filter(belongs),
  };
}

/**
 * Keeps only the named Consortium, and all namespaced resources.
 * @throws Error when Consortiums can be listed and none has this name
 */
export function withConsortium(state: NetworkState, name: string | undefined): NetworkState {
  const consortiums = state.consortiums.filter(({ metadata }) => name === undefined || metadata.name === name);
  if (
    name !== undefined &&
    consortiums.length === 0 &&
    !state.missing.some(({ resource }) => resource === 'consortiums')
  )
    throw new Error(`Consortium ${name} does not exist`);
  return { ...state, consortiums };
}

/** Filters the state to the named network and to Consortiums with an organization in the namespaces. */
export function selectNetwork(
  state: NetworkState,
  name: string | undefined,
  namespaces: readonly string[],
): NetworkState {
  const own = name === undefined ? state : withMembers(withConsortium(state, name), name);
  const consortiums = own.consortiums.filter(
    (one) => namespaces.length === 0 || organizationsIn(one, namespaces, membersOf(own)).length > 0,
  );
  return { ...own, consortiums };
}
