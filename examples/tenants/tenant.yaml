# An organization without a node: two gateways, a SoftHSM account and a database. See docs/tenants.md.
# Its entry in the Consortium's spec.organizations is { name: acme, tenant: true }.
apiVersion: v1
kind: Namespace
metadata:
  name: shared-acme
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    quorum-operator.io/consortium: shared
    quorum-operator.io/organization: acme
---
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata: { name: signer, namespace: shared-acme }
spec:
  consortiumRef: { name: shared }
  organization: acme
  environment: Development
  placement: Deployment
  host: { organization: provider }
  database: { provision: { storage: { size: 1Gi } } }
  rpc: { clients: [{ namespace: default }] }
  # The provider can create these tokens. A real customer needs its own identity provider (docs/identity.md).
  issuers:
    - issuer: https://kubernetes.default.svc.cluster.local # differs between clusters
      kubernetes: {}
      grants:
        - subjects: ["system:serviceaccount:shared-acme:default"]
          scopes: ["signer:admin", "audit:read", "rpc://eth_*", "rpc://net_*", "rpc://web3_*"]
