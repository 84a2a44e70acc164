import { hibernationMessage } from '@quorum-operator/common/api/hibernation.ts';

/**
 * Ends a command that would otherwise wait for a pod or for the operator.
 * @throws Error if any of the resources reports that its Consortium hibernates
 */
export function requireAwake(...resources: Parameters<typeof hibernationMessage>[0][]): void {
  const message = resources.map(hibernationMessage).find((one) => one !== undefined);
  if (message !== undefined) throw new Error(message);
}
