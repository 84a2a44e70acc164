/** Keeps an incomplete backup from hiding, or pruning, the backup that a restore or a move needs. */
import { CONFIRM_FIRST_BACKUP } from '@quorum-operator/common/api/backup.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { CLOSE_DATABASE } from '@quorum-operator/common/api/signer-database.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { isBeingRestored } from '../../domain/tessera/restore.ts';
import { waiting } from '../../runtime/finding.ts';
import type { Finding, Step } from './decide.ts';
import type { BackupObservation } from './observation.ts';
import { hasGateway, includesContent, secretsOf } from './sources.ts';

type Inputs = Pick<BackupObservation, 'backup' | 'nodes' | 'tesseras' | 'signers' | 'restored'>;

/** A running backup may finish: it either has the signer's database already, or fails before it stores anything. */
export function holdOf(inputs: Inputs, step: Step): Finding | undefined {
  if (step.kind === 'running') return undefined;
  const tessera = inputs.tesseras.find(isBeingRestored)?.metadata.name;
  const missing = inputs.tesseras.find(({ status }) => status?.database?.state === 'Missing')?.metadata.name;
  const message =
    inputs.signers.flatMap((signer) => withoutDatabase(signer, inputs) ?? [])[0] ??
    (tessera &&
      `No backup is taken or deleted until TesseraNode ${tessera} has started on its restored database. See its status.`) ??
    (missing &&
      `No backup is taken or deleted while the database of TesseraNode ${missing} is Missing. See its status.`) ??
    (step.kind === 'start' ? unfinishedRestore(inputs) : undefined);
  return message === undefined ? undefined : waiting('children', reasons.BackupHeld, message);
}

function withoutDatabase(signer: HsmSigner, inputs: Inputs): string | undefined {
  const { name, annotations } = signer.metadata;
  const { id, state, movedFrom } = signer.status?.database ?? {};
  const held = `No backup is taken or deleted while the database of HsmSigner ${name} is`;
  if (state === 'Missing' || state === 'Loading') return `${held} ${state}. See the status of that HsmSigner.`;
  const isMoving = movedFrom !== undefined || (id !== undefined && annotations?.[CLOSE_DATABASE] === id);
  return isMoving && !hasGateway(signer, inputs)
    ? `${held} being moved and has no gateway. Set spec.signerRef of a QuorumNode.`
    : undefined;
}

/** In a restored namespace, the Secrets come first, and the destination holds the backups of a predecessor. */
function unfinishedRestore(inputs: Inputs): string | undefined {
  const { backup, nodes, tesseras, signers, restored = [] } = inputs;
  const { name, namespace, annotations } = backup.metadata;
  if (backup.status?.lastBackup || annotations?.[CONFIRM_FIRST_BACKUP] === name) return undefined;
  const existing = [...nodes, ...tesseras, ...signers].flatMap(withSecrets);
  const [problem] = [
    ...restored
      .filter((owner) => !existing.includes(owner))
      .map((owner) =>
        owner.startsWith('Secret ')
          ? `${owner} was restored, but no resource uses it`
          : `${owner} has restored keys, but does not exist`,
      ),
    ...signers.flatMap((signer) => awaitedDatabase(signer, inputs) ?? []),
    ...tesseras
      .filter(
        (tessera) => !tessera.status?.database?.state && withSecrets(tessera).some((one) => restored.includes(one)),
      )
      .map(({ metadata }) => `TesseraNode ${metadata.name} has not reported its database`),
  ];
  if (problem === undefined) return undefined;
  return `The first backup waits: ${problem}. An incomplete backup would hide earlier backups at the destination, and retention would delete them. If none of them is needed, run: kubectl annotate quorumbackup ${name} -n ${namespace} ${CONFIRM_FIRST_BACKUP}=${name}`;
}

function withSecrets(resource: Parameters<typeof secretsOf>[0]): string[] {
  return [`${resource.kind} ${resource.metadata.name}`, ...secretsOf(resource).map(({ name }) => `Secret ${name}`)];
}

function awaitedDatabase(signer: HsmSigner, inputs: Inputs): string | undefined {
  if (!includesContent(inputs.backup, 'SignerDatabase')) return undefined;
  const owner = `HsmSigner ${signer.metadata.name}`;
  const { id, state } = signer.status?.database ?? {};
  const isRestored = withSecrets(signer).some((one) => inputs.restored?.includes(one));
  const hasHistory = id !== undefined || signer.spec.database.restore !== undefined || isRestored;
  if (!hasHistory) return undefined;
  if (!hasGateway(signer, inputs)) return `${owner} has no gateway, because no QuorumNode references it`;
  return state === undefined ? `no gateway of ${owner} has reported its database` : undefined;
}
