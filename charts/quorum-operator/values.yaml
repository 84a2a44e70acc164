# A released chart (docs/release.md) has operator, sidecar and softhsm filled in. Otherwise set them as <registry>/<name>:<tag>@sha256:<digest>.
images:
  # The operator. Required.
  operator: ''
  # The gateway, the signer and the Tessera sidecar. Required.
  sidecar: ''
  # Defaults for resources with environment Development that name no image. Empty: such resources must name one.
  # Other environments never get a default.
  quorum: docker.io/quorumengineering/quorum:24.4.1
  tessera: docker.io/quorumengineering/tessera:24.4.2
  softhsm: ''
  # Existing volumes open only with the major version that created them.
  postgres: docker.io/library/postgres:15-bookworm
imagePullPolicy: IfNotPresent
# Image pull Secrets of the operator's pods, for example [{name: registry}].
imagePullSecrets: []

# One replica is the leader. The others are standbys with full caches. A standby takes over immediately when the leader shuts down,
# and within 17 s of a crash.
replicas: 2
# trace, debug, info, warn or error
logLevel: info

certificates:
  # Seconds to wait for a changed CA bundle to reach every process before the operator relies on it. Keep this well above the time
  # that the kubelet takes to update mounted ConfigMaps (about two minutes). Each CA rotation waits for this period twice.
  trustSpreadSeconds: 600

# The operator's heap grows with the memory limit. 500 tenants need a limit of 1Gi.
resources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    memory: 384Mi

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Empty: replicas prefer different Kubernetes nodes.
affinity: {}
# Empty: replicas are spread across zones if possible. An entry without labelSelector selects the operator's pods.
topologySpreadConstraints: []
priorityClassName: ''

# Defaults for every pod and Job that the operator creates. spec.pod of a resource overrides them. See docs/pods.md.
# The chart's own pods also use them, merged with the values above.
podDefaults:
  labels: {}
  annotations: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ''
  imagePullSecrets: []

# DNS domain of the cluster. Empty: read from the search path of the operator's pod.
clusterDomain: ''

openshift:
  # Let the operator's pods and the ledger pods run with their fixed user IDs, under the nonroot-v2 SCC.
  enabled: false

kustomize:
  # Fail if kustomize's `images` misses an image that the operator gets as a variable. install.yaml sets this.
  checkImages: false

rancher:
  # Let the operator set Pod Security labels in a cluster that Rancher manages (the verb updatepsa).
  enabled: false

serviceAccount:
  annotations: {}

crds:
  # Install and upgrade the CustomResourceDefinitions with the chart.
  enabled: true
  # Keep the CRDs on uninstall. Deleting a CRD deletes all resources of its kind, and with deletionPolicy Delete their data.
  keep: true

statusReaders:
  # Groups that may get the operator's leader Lease, so that kubectl quorum can report stale status. Empty: no Role is created.
  groups: ["system:authenticated"]

podDisruptionBudget:
  # The operator's own budget. Takes effect with two replicas or more.
  enabled: true
  # Leave maxUnavailable: 0 out of the budgets of ledger pods, because AKS upgrades and Gatekeeper refuse it.
  # The budgets block the same evictions. See docs/consensus-safety.md.
  omitZero: false

networkPolicy:
  enabled: true
  # Egress from the operator to the API server. Include both its Service and the endpoints behind it.
  apiServer:
    ports: [443, 6443]
    # CIDR ranges. Empty: any address is allowed.
    cidrs: []
  # Additional NetworkPolicy egress rules ({to, ports}) to the cluster's DNS servers, for the operator and all ledger pods. See docs/networking.md.
  dns: []
  # NetworkPolicy peers that may scrape metrics on port 9402. Empty: none.
  metricsFrom: []

# Where the operator may fetch the public keys of token issuers (discovery and jwksUri). See docs/issuer-keys.md.
issuerKeys:
  # host (port 443), host:port or *.domain, for example [login.microsoftonline.com]. Empty: no host is allowed.
  allowedHosts: []
  # HTTP proxy for these fetches, for example http://proxy.example.com:3128, and the hosts that bypass it, separated by commas.
  httpsProxy: ''
  noProxy: ''
  # NetworkPolicy egress rules ({to, ports}) to the issuers or the proxy. Empty: their ports are open to any address.
  egress: []

metrics:
  # A Service for scraping port 9402.
  service: true

monitoring:
  # Namespace of Prometheus. NetworkPolicies allow its pods to reach the operator's metrics and the ops ports of all ledger pods.
  # The operator keeps a client certificate for Prometheus in its own namespace (Secret quorum-operator-monitoring-tls).
  # Empty: no namespace gets this access, and no monitors or rules are created.
  namespace: ''
  monitors:
    # Create PodMonitors and a ServiceMonitor if their CRDs are installed. Otherwise, use the pods' scrape annotations.
    enabled: true
    # Labels by which your Prometheus selects monitors and rules.
    labels: {}
    interval: 15s
  rules:
    # Create a PrometheusRule with the alerts in docs/alerts.md if its CRD is installed.
    enabled: true
    # Base URL of the alerts' runbook links. It is prepended to docs/runbooks/….
    runbookUrl: ''
  dashboards:
    # Create dashboard ConfigMaps. Grafana's sidecar finds them by the label below.
    enabled: false
    label: grafana_dashboard
    labelValue: '1'

# Creates a ConfigMap that configures your log collector for the containers' logs. See docs/logging.md.
logging:
  collector:
    # Vector, FluentBit or OpenTelemetry. Empty: no ConfigMap is created.
    kind: ''
    # Namespace of the collector. Empty: the namespace of this release.
    namespace: ''
    # Destination of the logs: loki, elasticsearch, s3 or file.
    sink: file
    # URL of Loki, Elasticsearch or an S3-compatible server. Empty with sink s3: Amazon S3.
    endpoint: ''
    bucket: ''
    region: ''
    # Directories in the collector's pod for the file sink and for the disk buffer.
    directory: /var/lib/quorum-logs
    bufferDirectory: /var/lib/quorum-logs-buffer
    bufferBytes: 1073741824
  export:
    # Create a CronJob that signs checkpoints of the collected files and copies the files to the backup volume.
    enabled: false
    schedule: '17 * * * *'
    # PersistentVolumeClaims in the namespace of this release, for the collector's files and for the backups.
    logsClaim: ''
    backupClaim: ''
    # Secret with key seal.key: the secp256k1 private key (64 hex digits) that signs the checkpoints. Record its public key when you create it.
    keySecret: ''
    retentionDays: 400

# Agents that the security checklist expects on every Kubernetes node that runs ledger pods. See docs/checklist.md.
checklist:
  sensors:
    # Namespace of the intrusion detection pods, such as Falco. Each Kubernetes node needs a ready one. Empty: control host.hids fails.
    namespace: ''
    labelSelector: app.kubernetes.io/name=falco
  collectors:
    # Namespace of the pods that collect logs. Empty: controls logs.centralized and tessera.logs fail.
    namespace: ''
    labelSelector: app.kubernetes.io/name=vector

falco:
  rules:
    # Create ConfigMap quorum-falco-rules with rules for ledger pods (files/falco/quorum-rules.yaml). Mount it in Falco's rules.d.
    enabled: false
    # Namespace of Falco. Empty: the namespace of this release.
    namespace: ''

breakGlass:
  # The only group that may exec, attach, port-forward and debug in organizations' namespaces, and edit protected objects there.
  # A member must first record a reason and an expiry time on the namespace. See docs/security-model.md.
  group: quorum-operator:break-glass

admissionPolicies:
  # Install admission policies that refuse remote access to ledger pods, other workloads in their namespaces, edits to protected objects,
  # deletion of keys in use, and deletion of a validator before it is voted out. They also confine the operator's permissions to organizations' namespaces.
  enabled: true
  workloads:
    # Users and groups besides the operator that may create workloads in organizations' namespaces. Examples are a system that injects
    # its own pods, and CloudNativePG for Tessera databases (system:serviceaccount:cnpg-system:cnpg-manager).
    allowedUsers: []
    allowedGroups: []
  nodesProxy:
    # Refuse the kubelet's API through the API server (nodes/proxy), which bypasses the above. Its read-only metrics paths are always allowed.
    enabled: true
    # More read-only paths to leave to RBAC: configz (Trivy), healthz, pods and spec (Datadog).
    allowedPaths: []
    # Callers that get every path, including exec into ledger pods.
    allowedUsers: []
    allowedGroups: []
