import type { Evidence } from '@quorum-operator/common/contracts/evidence.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { GatewayClient, GatewayTarget } from '../../../domain/gateway-client/client.ts';
import type { GatewayObservation, TesseraStatusObservation } from '../observations.ts';
import { parseMetrics } from './metrics-text.ts';
import type { Readings } from './readings.ts';

export interface GatewayAddress {
  readonly name: string;
  /** Identifies the pod, so that a replacement pod does not inherit cached responses. */
  readonly pod: string;
  readonly target: GatewayTarget;
}

export async function queryGateway(
  gateways: GatewayClient,
  readings: Readings,
  { name, pod, target }: GatewayAddress,
): Promise<GatewayObservation> {
  const [evidence, status, metrics] = await Promise.all([
    readings.read(`evidence ${pod}`, () => gateways.evidence(target)),
    readings.read(`status ${pod}`, () => gateways.status(target)),
    readings.read(`metrics ${pod}`, async () => parseMetrics(await gateways.metrics(target))),
  ]);
  return { name, evidence, status, metrics };
}

export async function queryTesseraSidecar(
  gateways: GatewayClient,
  readings: Readings,
  { pod, target }: GatewayAddress,
): Promise<{ evidence: Reading<Evidence>; status: Reading<TesseraStatusObservation> }> {
  const [evidence, status] = await Promise.all([
    readings.read(`evidence ${pod}`, () => gateways.evidence(target)),
    readings.read(`status ${pod}`, () => gateways.tesseraStatus(target)),
  ]);
  return { evidence, status };
}
