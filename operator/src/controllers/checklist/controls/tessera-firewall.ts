import { isOpenToAll } from '@quorum-operator/common/api/common.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { vaultIsOpenToAll, vaultPlace } from '@quorum-operator/common/api/tessera-vault.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import { AGE, type Control, fail, listed, pass, type Verdict } from '../control.ts';
import type { ManagerPodSeen, Seen } from '../observations.ts';
import { verdictOfAll } from './processes.ts';
import { listedConnect, refusedEgress, refusedOutside } from './reach.ts';

/** Checks that forbidden ingress and egress are blocked, and that allowed connections work. */
export const tesseraFirewall: Control = {
  id: 'tessera.firewall',
  sentence: 'Inbound and outbound connections are limited to consumers, the vault, DNS and NTP.',
  enforcedBy: "A NetworkPolicy restricts Tessera's ingress and egress.",
  maxAgeSeconds: AGE.ingressProbe,
  restsOnPolicies: true,
  verify: {
    TesseraNode: ({ pods, declared }, seen) => openToAll(declared) ?? verdictOfAll(pods, (pod) => verify(pod, seen)),
  },
};

/** NetworkPolicies cannot match host names, so without CIDRs an external server's port is open to every address. */
function openToAll({ spec }: TesseraNode): Verdict | undefined {
  const { postgres } = spec.database;
  const vaults = spec.keys.flatMap(({ vault }) => (vault && vaultIsOpenToAll(vault) ? [vaultPlace(vault).url] : []));
  const open = [...(postgres && isOpenToAll(postgres.host, postgres.cidrs) ? [postgres.host] : []), ...vaults];
  if (open.length === 0) return undefined;
  return fail(
    'a port is open to every address, because its server outside the cluster has no CIDR',
    'Set spec.database.postgres.cidrs or spec.keys[].vault.cidrs.',
    listed([...new Set(open)]),
  );
}

function verify(pod: ManagerPodSeen, seen: Seen): Verdict {
  const { egress, ingressProbe } = pod;
  const out = refusedEgress(egress, seen.policyBreach);
  if (out.verdict !== 'Pass') return out;
  const into = refusedOutside(ingressProbe, [ports.tesseraPeer, ports.tesseraQ2T], seen.policyBreach);
  if (into.verdict !== 'Pass') return into;
  const allowed = listedConnect(pod, seen);
  if ('verdict' in allowed) return allowed.verdict;
  return pass(
    'unlisted connections are blocked in both directions',
    [`egress: ${out.evidence}`, `ingress: ${into.evidence}`, allowed.shown].filter(Boolean).join('; '),
    out.observedAt!,
    into.observedAt!,
  );
}
