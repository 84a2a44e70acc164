import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { issuerFinding } from '@quorum-operator/operator/domain/gateway/issuer-status.ts';
import { type DeclaredIssuer, isFetched, readSuppliedKeys } from '@quorum-operator/operator/domain/gateway/issuers.ts';
import type { Problem } from '../problem.ts';
import type { Applied } from './applied.ts';
import { error } from './findings.ts';

/** Checks the JWK Sets that the manifests contain, in a field or in a ConfigMap. */
export async function issuerProblems(
  { client, informers }: Applied,
  namespace: string,
  issuers: readonly DeclaredIssuer[],
): Promise<Problem[]> {
  const problems: Problem[] = [];
  for (const { spec, audience, field } of issuers) {
    const name = spec.jwksConfigMapRef?.name;
    if (isFetched(spec) || (name !== undefined && !informers.of(CONFIGMAPS).get({ namespace, name }))) continue;
    const keys = await readSuppliedKeys(client, namespace, spec);
    const finding = issuerFinding([{ issuer: spec.issuer, audience, field, keys }]);
    if (finding) problems.push({ ...error(finding.reason, field, finding.message), blocks: 'template' });
  }
  return problems;
}
