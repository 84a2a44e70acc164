import { schemalessCrd } from './schemaless-crd.ts';

const prometheusKind = (kind: string) => schemalessCrd('monitoring.coreos.com', 'v1', kind);

export const RULES_KIND = prometheusKind('PrometheusRule');

/** All kinds that the chart creates for Prometheus. */
export const PROMETHEUS_KINDS = [RULES_KIND, prometheusKind('PodMonitor'), prometheusKind('ServiceMonitor')];
