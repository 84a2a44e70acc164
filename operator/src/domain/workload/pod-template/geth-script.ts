import { uids } from '@quorum-operator/common/base/names.ts';
import type { Container } from '@quorum-operator/common/kube/manifests.ts';
import { containerSecurityContext } from './security.ts';
import { watchedCommand } from './stall-watchdog.ts';

/** Runs a shell script in geth's image, on the data of a stopped node. The caller adds resources and volumes. */
export function gethScript(
  name: string,
  image: string,
  script: string,
  env: Readonly<Record<string, string>>,
  uid: number = uids.geth,
): Container {
  return {
    name,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: watchedCommand('/bin/sh', ['unset HOME']),
    args: ['-c', script],
    // GoQuorum does not start without PRIVATE_CONFIG, even for commands that do not use Tessera.
    env: Object.entries({ PRIVATE_CONFIG: 'ignore', ...env }).map(([key, value]) => ({ name: key, value })),
    securityContext: containerSecurityContext(uid),
  };
}
