# A Flux HelmRelease for the network chart (docs/gitops.md). Replace the URL, the tag and the values.
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: quorum-network
  namespace: flux-system
spec:
  url: oci://registry.example/quorum-operator/quorum-network
  ref: { tag: "<version>" }
  layerSelector: { mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip, operation: copy }
  interval: 1h
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: banks
  namespace: flux-system
spec:
  chartRef: { kind: OCIRepository, name: quorum-network }
  interval: 10m
  # A rollout can outlast any timeout. Do not use `remediation`, which would then roll it back or uninstall the network.
  install:
    strategy: { name: RetryOnFailure, retryInterval: 30s }
  upgrade:
    strategy: { name: RetryOnFailure, retryInterval: 30s }
  values: {} # the content of your values file
