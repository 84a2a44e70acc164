apiVersion: v1
kind: Namespace
metadata:
  name: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/environment: Development
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/warn: restricted
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: demo
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: consortium
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: quorum-operator-organization
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: quorum-operator
