# Helm values of the operator. Replace each placeholder, and add the values that your platform needs (docs/platforms.md).

# By digest: <registry>/<name>:<tag>@sha256:<digest>. The chart of a release needs neither.
images:
  operator: $(fill-in)
  sidecar: $(fill-in)
replicas: 2

# With the default request, busy ledger pods on the same Kubernetes node can keep the operator from renewing its lease.
resources:
  requests:
    cpu: 250m

# Creates the alert rules and monitors, and lets Prometheus in this namespace scrape the pods.
monitoring:
  namespace: $(fill-in)

# Creates ConfigMap quorum-collector for your log collectors.
logging:
  collector:
    kind: $(fill-in) # OpenTelemetry, Vector or FluentBit
    namespace: $(fill-in)
    # Writes files on each Kubernetes node. Ship those, or send to loki, elasticsearch or s3 (docs/logging.md).
    sink: file

# The checklist requires a ready pod of each on every Kubernetes node that runs ledger pods.
checklist:
  sensors:
    namespace: $(fill-in)
    labelSelector: $(fill-in) # such as app.kubernetes.io/name=falco
  collectors:
    namespace: $(fill-in)
    labelSelector: $(fill-in)
