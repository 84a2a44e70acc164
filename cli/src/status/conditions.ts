import type { Condition } from '@quorum-operator/common/api/common.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { MemberResource } from '@quorum-operator/common/api/standing.ts';

export type Resource = Consortium | MemberResource;

/** Reasons that call for attention while everything still works, whether their condition is True or False. */
const WARNINGS: ReadonlySet<string> = new Set([
  'AccountFrozen',
  'AttestationEnding',
  'BackupLoading',
  'BackupPending',
  'BreakGlassOpened',
  'CertificateExpiring',
  'ChangesPending',
  'GethFlagUnknown',
  'TenantDegraded',
  'TenantNotServed',
  'OrganizationRemains',
  'KeyHasOwner',
  'KeyNotRotated',
  'KeysNotExportable',
  'PermissioningUndeclared',
  'PolicyBypassPossible',
  'QuantityImplausible',
]);

/**
 * False is normal for the first three. `Secure` is also False for controls that Development does not require, so its
 * counts are read instead.
 */
const FALSE_IS_NO_FAULT: ReadonlySet<string> = new Set(['Reconciling', 'Stalled', 'BreakGlass', 'Secure']);

/** A QuorumBackup is not Ready for these reasons before its first backup. Its warning BackupPending reports that. */
const BEFORE_FIRST_BACKUP: ReadonlySet<string> = new Set(['BackupPending', 'BackupRunning', 'BackupSuspended']);

/** Maps a reason to the reasons that it causes on the same resource. */
const SYMPTOMS: Readonly<Record<string, readonly string[]>> = {
  NoPeers: ['BlocksStale', 'PermissioningPending'],
  NetworkIdMismatch: ['NoPeers', 'BlocksStale', 'PermissioningPending'],
  NodeNotPermitted: ['NoPeers', 'BlocksStale', 'PermissioningPending'],
  PermissioningPending: ['BlocksStale'],
  BlocksRejected: ['NoPeers', 'BlocksStale'],
  DatabaseNotWritable: ['DatabaseUnreachable'],
};

export function conditionOf({ status }: Resource, type: string): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}

export function isReady(resource: Resource): boolean {
  return conditionOf(resource, 'Ready')?.status === 'True';
}

export function qualifiedName({ metadata }: Resource): string {
  return metadata.namespace === undefined ? metadata.name : `${metadata.namespace}/${metadata.name}`;
}

export function warningsOf(resource: Resource): Condition[] {
  // BackupPending repeats the message of the fault that prevents the first backup.
  const isRepeated = ({ reason }: Condition) => reason === 'BackupPending' && faultsOf(resource).length > 0;
  return (resource.status?.conditions ?? []).filter((one) => WARNINGS.has(one.reason) && !isRepeated(one));
}

/** Lists `Ready` unless it is True, then each False condition that no earlier fault explains. */
export function faultsOf(resource: Resource): Condition[] {
  const conditions = resource.status?.conditions ?? [];
  const faults = [
    ...conditions.filter(
      ({ type, status, reason }) => type === 'Ready' && status !== 'True' && !BEFORE_FIRST_BACKUP.has(reason),
    ),
    ...conditions.filter((condition) => condition.type !== 'Ready' && isFault(condition)),
  ];
  return faults.filter((fault, index) => !faults.slice(0, index).some((earlier) => explains(earlier, fault, resource)));
}

/** NotInSet is normal for members and standbys. A declared validator outside the set reports it in `Ready`. */
function isFault({ type, status, reason }: Condition): boolean {
  return status === 'False' && !FALSE_IS_NO_FAULT.has(type) && !WARNINGS.has(reason) && reason !== 'NotInSet';
}

function explains(earlier: Condition, { reason, message }: Condition, { kind }: Resource): boolean {
  if (SYMPTOMS[earlier.reason]?.includes(reason) || (message !== '' && earlier.message.includes(message))) return true;
  // On a Consortium, one reason can describe separate faults, such as a lost CA and a lost genesis.
  return reason === earlier.reason && kind !== 'Consortium';
}
