import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { checkNames } from '@quorum-operator/common/contracts/signer-check.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { Controller } from '../../runtime/controller.ts';
import { reconcileCheck } from './reconcile.ts';

/** Runs the Jobs of `kubectl quorum signer check`. Admission lets only the operator create a pod that mounts a PIN. */
export function signerCheckController(deps: ControllerDeps): Controller {
  return new Controller({
    name: 'signercheck',
    primary: deps.informers.of(HSMSIGNERS),
    log: deps.log,
    now: deps.now,
    reconcile: (key) => reconcileCheck(deps, key),
    watches: [{ informer: deps.informers.of(CONFIGMAPS), keys: requestedSigner }],
  });
}

function requestedSigner({ metadata: { namespace, name } }: KubeObject): Key[] {
  const [signer = ''] = name.split('.');
  return name === checkNames.request(signer) ? [{ namespace, name: signer }] : [];
}
