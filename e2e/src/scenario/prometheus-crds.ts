/** A stand-in for a CRD of the Prometheus Operator: the API server accepts any content. */
function prometheusKind(kind: string) {
  const singular = kind.toLowerCase();
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${singular}s.monitoring.coreos.com` },
    spec: {
      group: 'monitoring.coreos.com',
      scope: 'Namespaced',
      names: { plural: `${singular}s`, singular, kind },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
}

export const RULES_KIND = prometheusKind('PrometheusRule');

/** All kinds that the chart creates for Prometheus. */
export const PROMETHEUS_KINDS = [RULES_KIND, prometheusKind('PodMonitor'), prometheusKind('ServiceMonitor')];
