import { vaultPlace } from '@quorum-operator/common/api/tessera-vault.ts';
import { AGE, type Control, fail, notApplicable, pass, type Verdict } from '../control.ts';
import type { ManagerPodSeen, Seen, TesseraSeen } from '../observations.ts';
import { verdictOfAll } from './processes.ts';
import { refusedOutside } from './reach.ts';

/** Checks that a pod that is not a consumer of the vault cannot connect to it. */
export const tesseraVaultIsolated: Control = {
  id: 'tessera.vault-isolated',
  sentence: 'The secret storage is isolated from the external network.',
  enforcedBy: 'NetworkPolicies protect the vault. Only its consumers are allowed egress to it.',
  maxAgeSeconds: AGE.ingressProbe,
  restsOnPolicies: true,
  verify: { TesseraNode: verify },
};

function verify({ declared, pods }: TesseraSeen, seen: Seen): Verdict {
  const vaults = declared.spec.keys.flatMap(({ vault }) => (vault ? [new URL(vaultPlace(vault).url)] : []));
  if (vaults.length === 0) return notApplicable('it uses no vault');
  return verdictOfAll(pods, (pod) => isolated(pod, vaults, seen));
}

/** The ingress probe of each Tessera pod also covers its vaults. */
function isolated({ ingressProbe }: ManagerPodSeen, vaults: readonly URL[], seen: Seen): Verdict {
  const wanted = vaults.map(({ port }) => Number(port || 443));
  if (ingressProbe === undefined || !('value' in ingressProbe)) return refusedOutside(ingressProbe, wanted);
  const hosts = vaults.map(({ hostname }) => hostname);
  const tries = ingressProbe.value.tries.filter(({ target }) => hosts.includes(target));
  if (tries.length === 0)
    return fail(
      'the ingress probe did not test the vault',
      'If the operator cannot resolve its name, set the Helm value networkPolicy.dns. Otherwise check the Jobs quorum-outsider-* in the namespace of the operator.',
      '',
      ingressProbe.at,
    );
  const verdict = refusedOutside(
    { at: ingressProbe.at, value: { ...ingressProbe.value, tries } },
    wanted,
    seen.policyBreach,
  );
  if (verdict.verdict !== 'Pass') return verdict;
  return pass('only consumers of the vault can reach it', verdict.evidence, ingressProbe.at);
}
