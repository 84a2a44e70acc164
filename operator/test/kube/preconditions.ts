import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Call } from '@quorum-operator/common/kube/client-options.ts';
import { onTestFinished } from 'vitest';
import type { ControllerDeps } from '../../src/domain/deps.ts';

/** Stand-in for a cluster in which nothing changes during a reconcile. */
export const unchanged: ControllerDeps['preconditions'] = { requireUnchanged: async () => {} };

/**
 * Runs `change` in the middle of a reconcile: before the client's first request that `matches`. That request and all later
 * ones wait for the change. Resolves after it.
 */
export function duringRequest(
  client: KubeClient,
  matches: (call: Call) => boolean,
  change: () => Promise<unknown>,
): Promise<unknown> {
  const { send } = client;
  const { promise, resolve, reject } = Promise.withResolvers();
  let changed: Promise<void> | undefined;
  client.send = async function (this: KubeClient, call) {
    if (!changed && matches(call)) changed = change().then(resolve, reject);
    await changed;
    return send.call(this, call);
  } as KubeClient['send'];
  onTestFinished(() => {
    client.send = send;
  });
  return promise;
}
