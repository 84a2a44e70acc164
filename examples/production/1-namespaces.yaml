# The operator's namespace, and one per organization. The labels let the operator adopt a namespace.
# The annotations keep Argo CD and Flux from deleting it (docs/gitops.md).
apiVersion: v1
kind: Namespace
metadata:
  name: quorum-system
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: Namespace
metadata:
  name: ${CONSORTIUM}-alpha
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: ${CONSORTIUM}
    quorum-operator.io/organization: alpha
---
apiVersion: v1
kind: Namespace
metadata:
  name: ${CONSORTIUM}-bravo
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: ${CONSORTIUM}
    quorum-operator.io/organization: bravo
---
apiVersion: v1
kind: Namespace
metadata:
  name: ${CONSORTIUM}-charlie
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: ${CONSORTIUM}
    quorum-operator.io/organization: charlie
---
apiVersion: v1
kind: Namespace
metadata:
  name: ${CONSORTIUM}-delta
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: ${CONSORTIUM}
    quorum-operator.io/organization: delta
