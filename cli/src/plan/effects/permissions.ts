import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import { withoutAllow } from '@quorum-operator/common/policies/access.ts';
import { canonicalPolicies, policySettings } from '@quorum-operator/common/policies/document.ts';
import { CHANGES_CONFIRMED } from '@quorum-operator/operator/controllers/hsm-signer/database/quorum.ts';
import { nextIssuers, type ReadIssuer } from '@quorum-operator/operator/controllers/issuers/decide.ts';
import { keySourceOf } from '@quorum-operator/operator/controllers/issuers/fetch.ts';
import {
  type DeclaredIssuer,
  isFetched,
  nodeIssuers,
  readConfigMapText,
  readSuppliedKeys,
  signerIssuers,
} from '@quorum-operator/operator/domain/gateway/issuers.ts';
import { gatewaySigner } from '@quorum-operator/operator/domain/gateway/signer.ts';
import { getCondition } from '@quorum-operator/operator/runtime/conditions.ts';
import {
  type Configuration,
  issuerName,
  previewEdit,
} from '@quorum-operator/signer-sidecar/features/configuration/preview.ts';
import { titleOf } from '../../manifests/identify.ts';
import { chargesGas } from '../../manifests/relations/consortium.ts';
import type { Effect } from '../effect.ts';
import type { Settled } from '../model/network.ts';
import { UNKNOWN_ADDRESS_PREFIX } from '../model/stand-ins.ts';
import { counterpart, networkOf, ofKind } from '../revision.ts';
import type { Comparison } from './comparison.ts';
import { nodesServing } from './signing.ts';

const UNKNOWN_ADDRESS = new RegExp(`"?${UNKNOWN_ADDRESS_PREFIX}[0-9a-f]{20}"?`, 'g');

/** Describes each signer's edit as its gateways describe it to the administrators. */
export async function permissionEffects(comparison: Comparison): Promise<Effect[]> {
  const { before, after, isLive, unknown } = comparison;
  const effects: Effect[] = [];
  for (const signer of ofKind(after, 'HsmSigner')) {
    const resource = titleOf(signer);
    const consortium = after.published.get(networkOf(signer))?.observation.consortium;
    const stored = counterpart(before, signer);
    const isInvalid = (side: Settled): boolean =>
      side.problems.get(resource)?.some(({ reason }) => reason === 'PoliciesInvalid') === true;
    // The gateways keep their policies while the spec's are invalid.
    if (!consortium || isInvalid(after)) continue;
    const earlier = stored && !isInvalid(before) ? await configurationOf(before, stored) : { issuers: {} };
    const later = await configurationOf(after, signer, stored);
    const lines = await previewEdit(earlier, later, await chargesGas(after.applied, consortium));
    if (lines.length === 0) continue;
    unknown("Tokens' decimals, and payees that are not in a spec: token amounts are in base units.");
    if (stored && !isLive) unknown("Whether an edit of a signer waits for its administrators' quorum.");
    if (stored && isLive) effects.push(quorumEffect(stored));
    for (const { group, isWarning, text } of lines) {
      const message = text.replace(UNKNOWN_ADDRESS, (found) => (group === 'accounts' ? '(not known yet)' : found));
      effects.push({
        section: 'permissions',
        severity: isWarning ? 'Danger' : 'Info',
        reason: group,
        resource,
        message,
      });
    }
  }
  return effects;
}

/** The operator reports the condition only while the quorum is on. */
function quorumEffect(signer: HsmSigner): Effect {
  const waits = getCondition(signer.status?.conditions, CHANGES_CONFIRMED) !== undefined;
  const { name, namespace } = signer.metadata;
  return {
    section: 'permissions',
    severity: 'Info',
    reason: waits ? 'ChangesPending' : 'NoQuorum',
    resource: titleOf(signer),
    message: waits
      ? `The edit waits for the administrator quorum. Once it is applied, run: kubectl quorum signer changes --signer ${name} -n ${namespace}`
      : 'The signer has no administrator quorum, so the edit takes effect at once.',
  };
}

/** @param stored the signer that `signer` updates, if `signer` comes from a manifest and so means its `policyDefault` */
async function configurationOf(side: Settled, signer: HsmSigner, stored?: HsmSigner): Promise<Configuration> {
  const isIgnored = stored === undefined && signer.status?.policyDefaultIgnored === true;
  const { spec } = isIgnored ? withoutAllow(signer) : signer;
  const nodes = spec.placement === 'Deployment' ? [] : nodesServing(side, signer);
  const declared = [
    ...signerIssuers(signer),
    ...nodes.flatMap((title) => nodeIssuers(side.resources.get(title) as QuorumNode, undefined)),
  ];
  const loaded = await Promise.all(declared.map((one) => loadedIssuer(side, signer.metadata.namespace!, one)));
  return {
    policies: canonicalPolicies(spec.policies, policySettings(spec)),
    accounts: gatewaySigner(signer).accounts.map(({ name, address, succeeds, retired, usedElsewhere }) => {
      return { name, address, succeeds, retired, usedElsewhere };
    }),
    issuers: Object.fromEntries(loaded.map((one) => [issuerName(one), one])),
  };
}

/** Fetches nothing. A ConfigMap that is not in the revision is compared by its name. */
async function loadedIssuer({ applied }: Settled, namespace: string, declared: DeclaredIssuer): Promise<LoadedIssuer> {
  const { spec } = declared;
  const { caConfigMapRef: ca, jwksConfigMapRef: reference } = spec;
  const keys = isFetched(spec) ? undefined : await readSuppliedKeys(applied.client, namespace, spec);
  const caText = ca && ((await readConfigMapText(applied.client, namespace, ca))?.trim() ?? `${ca.name}/${ca.key}`);
  const keySource = keys
    ? keys.kind === 'missing'
      ? { from: `ConfigMap ${reference?.name}, key ${reference?.key}` }
      : undefined
    : keySourceOf(spec, caText);
  const result: ReadIssuer['result'] = { kind: 'ok', jwks: keys?.kind === 'ok' ? keys.jwks : { keys: [] }, keySource };
  const { issuers, origins } = nextIssuers([{ ...declared, result }], { issuers: [], fetches: [] });
  return { ...issuers[0]!, ...origins![0]! };
}
