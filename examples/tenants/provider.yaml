# A provider's network: one validator, and two members that will serve tenants. See docs/tenants.md.
apiVersion: v1
kind: Namespace
metadata:
  name: shared-provider
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    quorum-operator.io/consortium: shared
    quorum-operator.io/organization: provider
---
apiVersion: quorum-operator.io/v1alpha1
kind: Consortium
metadata: { name: shared }
spec:
  environment: Development
  chainId: 83219
  genesis: { create: {} }
  validators: [{ organization: provider, node: validator }]
  organizations:
    - { name: provider }
    # - { name: acme, tenant: true }
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata: { name: validator, namespace: shared-provider }
spec:
  consortiumRef: { name: shared }
  organization: provider
  environment: Development
  role: Validator
  storage: { size: 1Gi }
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata: { name: member-1, namespace: shared-provider }
spec:
  consortiumRef: { name: shared }
  organization: provider
  environment: Development
  role: Member
  storage: { size: 1Gi }
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata: { name: member-2, namespace: shared-provider }
spec:
  consortiumRef: { name: shared }
  organization: provider
  environment: Development
  role: Member
  storage: { size: 1Gi }
