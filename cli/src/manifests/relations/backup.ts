import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { CONSORTIUMS, QUORUMBACKUPS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { refusal } from '@quorum-operator/operator/controllers/backup/cold-copy.ts';
import { findings } from '@quorum-operator/operator/controllers/backup/decide.ts';
import type { BackupObservation } from '@quorum-operator/operator/controllers/backup/observation.ts';
import { settingWarnings } from '@quorum-operator/operator/controllers/backup/status.ts';
import type { Problem } from '../problem.ts';
import { type Applied, OPERATOR } from './applied.ts';
import { error, lastingProblems, warnings } from './findings.ts';

export function backupProblems({ informers }: Applied, backup: QuorumBackup): Problem[] {
  const observation: BackupObservation = {
    backup,
    consortium: informers.of(CONSORTIUMS).get(backup.spec.consortiumRef),
    nodes: informers.of(QUORUMNODES).list(backup.metadata.namespace),
    operator: OPERATOR,
    prepared: true,
    tesseras: [],
    signers: [],
    sources: [],
    missing: [],
    jobs: [],
  };
  return [
    ...lastingProblems(findings(observation), {}),
    ...chainDataProblems(observation),
    ...warnings(settingWarnings(backup)),
  ];
}

function chainDataProblems(observation: BackupObservation): Problem[] {
  const { chainData } = observation.backup.spec;
  if (!chainData) return [];
  const node = observation.nodes.find(({ metadata }) => metadata.name === chainData.nodeRef.name);
  const finding = refusal(observation, node);
  // A snapshot also needs its node, but does not stop it.
  if (!finding || (node && (chainData.method !== 'ColdCopy' || finding.kind !== 'stalled'))) return [];
  return [error(finding.reason, 'spec.chainData.nodeRef.name', finding.message, node ? undefined : 'QuorumNode')];
}

export function absentBackup({ informers }: Applied, { metadata, spec }: HsmSigner | TesseraNode): Problem[] {
  const { namespace } = metadata;
  const name = spec.database.restore?.backupRef.name;
  if (name === undefined || informers.of(QUORUMBACKUPS).get({ namespace, name })) return [];
  const message = `QuorumBackup ${name} does not exist in namespace ${namespace}. Create it, or correct the name.`;
  return [error('DatabaseLoading', 'spec.database.restore.backupRef.name', message, 'QuorumBackup')];
}
