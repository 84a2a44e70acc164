# Helm values of the operator. Add those that your platform needs (docs/platforms.md).
images:
  operator: ${OPERATOR_IMAGE}
  sidecar: ${SIDECAR_IMAGE}
replicas: ${OPERATOR_REPLICAS}

# With the default request, busy ledger pods on the same Kubernetes node can keep the operator from renewing its lease.
resources:
  requests:
    cpu: 250m

# Creates the alert rules and monitors, and lets Prometheus scrape the pods.
monitoring:
  namespace: ${MONITORING_NAMESPACE}

# Creates ConfigMap quorum-collector for your log collectors.
logging:
  collector:
    kind: ${COLLECTOR_KIND}
    namespace: ${COLLECTOR_NAMESPACE}
    # Writes files on each Kubernetes node. Ship those, or send to loki, elasticsearch or s3 (docs/logging.md).
    sink: file

# The checklist requires a ready pod of each on every Kubernetes node that runs ledger pods.
checklist:
  sensors:
    namespace: ${SENSOR_NAMESPACE}
    labelSelector: ${SENSOR_SELECTOR}
  collectors:
    namespace: ${COLLECTOR_NAMESPACE}
    labelSelector: ${COLLECTOR_SELECTOR}
