apiVersion: v1
kind: Secret
metadata:
  name: alpha-validator-nodekey
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
data:
  nodekey: MDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMQ==
  address: MHhjYmMxMzYzMWM3YTMzNWMyYTI2ZjczZDc4YjlmNThhM2VlMjhmYTQx
  publicKey: ZjU1M2NlYTYwMmRkYzU2ZTliOWRiZjRhNDI4OWFkYWMzNmM1YTY0Yjc0N2MyNmJlMmMyYTgxNWUwZDZiOTMxZGMyMTdmMjM0YWE3ZGI5YmRkNzVjOTgwZTYwOTVkYmMyNjAwYzc2ZTVhNGJjMzJhZWI5OWE4MjMzZTQ1YmU1YzA=
---
apiVersion: v1
kind: Secret
metadata:
  name: organization-ca
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: demo
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: consortium
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: kubernetes.io/tls
data:
  tls.crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCllXeHdhR0U9Ci0tLS0tRU5EIENFUlRJRklDQVRFLS0tLS0K
  tls.key: UFJJVkFURQ==
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: demo-genesis
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: demo
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: consortium
immutable: true
data:
  genesis.json: "{}"
  configHash: ab
