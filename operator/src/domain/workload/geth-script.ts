import { uids } from '@quorum-operator/common/base/names.ts';
import { hardenedCommand } from './hardened-command.ts';
import { containerSecurityContext } from './security.ts';

/** Container that runs a shell script in geth's image, on data of a node that does not run. Resources and volumes are the caller's. */
export function gethScript(
  name: string,
  image: string,
  script: string,
  env: Readonly<Record<string, string>>,
  uid: number = uids.geth,
): Record<string, unknown> {
  return {
    name,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('/bin/sh', ['unset HOME']),
    args: ['-c', script],
    // without it GoQuorum does not start, also for commands that need no transaction manager
    env: Object.entries({ PRIVATE_CONFIG: 'ignore', ...env }).map(([key, value]) => ({ name: key, value })),
    securityContext: containerSecurityContext(uid),
  };
}
