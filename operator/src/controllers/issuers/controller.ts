/**
 * Delivers issuers and their keys to running gateways. These controllers are separate from those of the resources, so that a slow issuer
 * delays no rollout and a stalled resource still gets new keys.
 */

import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type Key, type KubeObject, keyOf } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { nodeIssuers, signerIssuers } from '../../domain/gateway/issuers.ts';
import { storedIssuers } from '../../domain/gateway/issuers-secret.ts';
import { isMaintained } from '../../domain/voting/voters.ts';
import { instanceKeys } from '../../domain/workload/children/labels.ts';
import { Controller, type ControllerOptions, type Watch } from '../../runtime/controller.ts';
import { type GatewayOwner, IssuersReconciler } from './reconciler.ts';
import { removedUsersOfNode, removedUsersOfSigner } from './removed-users.ts';

const CONCURRENCY = 16;
/** Short backoff, so that a rejected write does not delay new keys for long. */
const BACKOFF = { baseMs: 100, maxMs: 10_000 };

export function issuersControllers(deps: ControllerDeps): Controller[] {
  const { quorumNodes, hsmSigners, pods, secrets } = deps.informers;
  const reconciler = new IssuersReconciler(deps);
  const controller = (
    options: Pick<ControllerOptions, 'name' | 'primary' | 'watches'>,
    ownerOf: (key: Key) => GatewayOwner | undefined,
  ) =>
    new Controller({
      ...options,
      concurrency: CONCURRENCY,
      backoff: BACKOFF,
      log: deps.log,
      now: deps.now,
      reconcile: async (key, { log }) => {
        const owner = ownerOf(key);
        return owner ? reconciler.reconcile(owner, log) : { kind: 'done' };
      },
    });
  const children = (component: string): Watch[] =>
    [pods, secrets].map((informer) => ({ informer, keys: (child: KubeObject) => instanceKeys(child, component) }));
  const nodesOf = ({ namespace, name }: Key): Key[] =>
    quorumNodes
      .list(namespace)
      .filter(({ spec }) => spec.signerRef?.name === name)
      .map(keyOf);
  const signerOfNodes: Watch[] = [
    { informer: hsmSigners, keys: (signer: KubeObject) => nodesOf(keyOf(signer)) },
    { informer: secrets, keys: (secret: KubeObject) => instanceKeys(secret, 'signer').flatMap(nodesOf) },
  ];
  return [
    controller(
      { name: 'quorumnode-issuers', primary: quorumNodes, watches: [...children('node'), ...signerOfNodes] },
      (key) => nodeOwner(deps, key),
    ),
    controller({ name: 'hsmsigner-issuers', primary: hsmSigners, watches: children('signer') }, (key) =>
      signerOwner(deps, key),
    ),
  ];
}

/** A node that is being deleted still counts: a validator serves until it is voted out. */
function nodeOwner({ informers }: ControllerDeps, key: Key): GatewayOwner | undefined {
  const node = informers.quorumNodes.get(key);
  if (!node || node.spec.suspend || !isMaintained(node)) return undefined;
  const { signerRef } = node.spec;
  const signer = signerRef && informers.hsmSigners.get({ ...key, name: signerRef.name });
  const ofSigner = signer && informers.secrets.get({ ...key, name: objectNames.issuers(signer.metadata.name) });
  return {
    resource: node,
    issuers: nodeIssuers(node, signer),
    removedUsers: (_, stored) => removedUsersOfNode(node, signer, storedIssuers(ofSigner).removedUsers, stored),
    program: 'goquorum',
    component: 'node',
  };
}

function signerOwner({ informers }: ControllerDeps, key: Key): GatewayOwner | undefined {
  const signer = informers.hsmSigners.get(key);
  if (signer?.spec.placement !== 'Deployment' || signer.metadata.deletionTimestamp) return undefined;
  return {
    resource: signer,
    issuers: signerIssuers(signer),
    removedUsers: removedUsersOfSigner,
    program: 'hsm-signer',
    component: 'signer',
  };
}
