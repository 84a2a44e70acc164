# An Argo CD Application for the network chart (docs/gitops.md). Apply argocd-cm.yaml first, and replace repoURL.
#
#   charts/quorum-network/   a copy of the chart
#   banks.yaml               your values
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: banks
  namespace: argocd
  # Without /background, the deletion of a validator is refused.
  finalizers: [resources-finalizer.argocd.argoproj.io/background]
spec:
  project: default
  source:
    repoURL: https://git.example/platform/quorum.git
    targetRevision: main
    path: charts/quorum-network
    helm:
      valueFiles: [/banks.yaml]
  destination:
    server: https://kubernetes.default.svc
  syncPolicy:
    automated: { prune: true, selfHeal: true }
    # Keeps a pruned validator's pod running until it is voted out.
    syncOptions: [PrunePropagationPolicy=background]
