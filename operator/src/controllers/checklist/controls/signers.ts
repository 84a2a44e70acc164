import type { GatewayEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import { fail, listed, unknown, type Verdict } from '../control.ts';
import type { GatewayObservation, MetricsObservation, SignerObservation } from '../observations.ts';
import { readAll, reported } from './lookups.ts';

type Gateways =
  | { readonly known: true; readonly at: Date; readonly value: readonly (SignerStatus & { readonly node: string })[] }
  | { readonly known: false; readonly verdict: Verdict };

export function readSignerStatuses(signer: SignerObservation): Gateways {
  const remedy = 'Name the HsmSigner in signerRef of QuorumNodes, and check their condition Ready.';
  if (signer.gateways.length === 0) return { known: false, verdict: unknown('no gateway uses this signer', remedy) };
  const status = readAll(signer.gateways, (node) => node.status, 'the status of the gateways');
  if (!status.known) return status;
  const value = status.value.flatMap(({ of, value: { signer: reported } }) =>
    reported ? [{ ...reported, node: of.name }] : [],
  );
  const silent = status.value
    .filter(({ value: { signer: reported } }) => reported === undefined)
    .map(({ of }) => of.name);
  if (value.length === 0) return { known: false, verdict: fail('no gateway uses this signer', remedy, '', status.at) };
  if (silent.length > 0)
    return {
      known: false,
      verdict: fail('a gateway of this signer reports no signer status', remedy, listed(silent), status.at),
    };
  return { known: true, at: status.at, value };
}

export function readGatewayMetrics({ gateways }: SignerObservation) {
  const remedy = 'Check condition Ready of its nodes, and whether their gateways answer on port 9443.';
  if (gateways.length === 0) return { known: false as const, verdict: unknown('no gateway uses this signer', remedy) };
  return readAll<GatewayObservation, MetricsObservation>(
    gateways,
    ({ metrics }) => metrics,
    'the metrics of the gateways',
  );
}

/** Lower-case addresses of the accounts that the signer's gateways report. */
export function accountAddresses({ gateways }: SignerObservation): string[] {
  const accounts = gateways.flatMap((gateway) => reported(gateway).signer?.accounts ?? []);
  return [...new Set(accounts.map(({ address }) => address.toLowerCase()))];
}

/** Empty if the gateway was not observed. */
export function tokensOf({ evidence }: GatewayObservation): Pick<GatewayEvidence, 'token' | 'serviceToken'> {
  return (evidence !== undefined && 'value' in evidence ? evidence.value.door : undefined) ?? {};
}
