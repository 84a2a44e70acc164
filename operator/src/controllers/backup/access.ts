/** The certificate and NetworkPolicy with which backup and load Jobs reach gateways and the destination. */
import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { namespaceOf, organizationOf } from '@quorum-operator/common/api/membership.ts';
import { certificateUri } from '@quorum-operator/common/base/names.ts';
import { NETWORKPOLICIES } from '@quorum-operator/common/kube/resources.ts';
import { backupLabels, parentOf } from '../../domain/backup/parent.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { CaMissingError, ensureCertificate } from '../../domain/pki/certificate.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { applyChild } from '../../domain/workload/children/apply.ts';
import { waiting } from '../../runtime/finding.ts';
import { backupNetworkPolicy } from './build/job.ts';
import type { Finding } from './decide.ts';
import type { BackupObservation } from './observation.ts';
import { type BackupPlan, backupTlsName } from './plan.ts';

/** Issues the client certificate that the Job presents to gateways. */
export async function ensureOwnCertificate(
  deps: ControllerDeps,
  { backup, consortium }: BackupObservation,
): Promise<Finding | undefined> {
  const parent = parentOf(backup);
  const organization = organizationOf(backup, consortium);
  try {
    await ensureCertificate(deps, {
      namespace: parent.namespace,
      // A dedicated Tessera namespace has no CA.
      ...(consortium && organization ? { caNamespace: namespaceOf(consortium, organization) } : {}),
      secretName: backupTlsName(parent.name),
      commonName: parent.name,
      uris: [certificateUri(parent.consortium, parent.organization, 'backup', parent.name)],
      usages: ['client'],
      labels: backupLabels(parent),
      owner: parent.owner,
    });
  } catch (error) {
    if (!(error instanceof CaMissingError)) throw error;
    return waiting('children', reasons.CertificateNotReady, `${error.message}.`);
  }
  return undefined;
}

export async function ensureNetworkPolicy(
  deps: ControllerDeps,
  backup: QuorumBackup,
  plan: Pick<BackupPlan, 'egress'>,
): Promise<void> {
  await applyChild(deps, NETWORKPOLICIES, backupNetworkPolicy(parentOf(backup), plan));
}
