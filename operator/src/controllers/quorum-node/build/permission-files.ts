import type { PermissionConfig } from '@quorum-operator/common/api/permissioning.ts';
import type { EnvVar } from '@quorum-operator/common/kube/manifests.ts';
import { stableJson } from '../../../domain/workload/children/hash.ts';
import { gethPaths } from './geth-flags.ts';

/** Key of ConfigMap `<node>-peers`, and the file's name in the data directory. */
export const BANS_FILE = 'disallowed-nodes.json';

const CONFIG_FILE = `${gethPaths.data}/permission-config.json`;

export interface PermissionPlan {
  readonly permissionConfig?: PermissionConfig | undefined;
  /** Whether the Consortium has a list of bans. It replaces the list of an adopted volume. */
  readonly declaresBans?: boolean | undefined;
}

/**
 * Builds the shell commands that put the declared files into the data directory. permission-config.json is a copy and
 * not a link, so that a rollback to an earlier pod template cannot turn permissioning off.
 */
export function permissionCommands({ permissionConfig, declaresBans }: PermissionPlan): string[] {
  const bans = declaresBans ? [`ln -sfn ${gethPaths.peers}/${BANS_FILE} ${gethPaths.data}/${BANS_FILE}`] : [];
  if (!permissionConfig) return bans;
  if (permissionConfig.permissionModel === 'disabled') return [...bans, `rm -f ${CONFIG_FILE}`];
  return [...bans, `printf %s "$PERMISSION_CONFIG" > ${CONFIG_FILE}.new`, `mv -f ${CONFIG_FILE}.new ${CONFIG_FILE}`];
}

/** geth reads the file only at startup, so its content is part of the pod template. */
export function permissionVariables({ permissionConfig }: PermissionPlan): EnvVar[] {
  if (!permissionConfig) return [];
  // The kubelet would expand `$(NAME)` and `$$`.
  return [{ name: 'PERMISSION_CONFIG', value: stableJson(permissionConfig).replaceAll('$', '\\u0024') }];
}
