# Cluster-wide permissions. The operator can read Secrets and manage workloads only in namespaces that bind quorum-operator-organization.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # Watches its custom resources. It cannot create or delete them.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums, quorumnodes, tesseranodes, hsmsigners, quorumbackups]
    verbs: [get, list, watch]
  # Sets the finalizer that keeps a deleted validator until it is voted out. The admission policy quorum-operator-own-resources
  # denies any other change.
  - apiGroups: [quorum-operator.io]
    resources: [quorumnodes]
    verbs: [patch]
  # Updates status.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums/status, quorumnodes/status, tesseranodes/status, hsmsigners/status, quorumbackups/status]
    verbs: [patch]
  # Sets owner references on child objects. The OwnerReferencesPermissionEnforcement admission plugin requires this permission.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums/finalizers, quorumnodes/finalizers, tesseranodes/finalizers, hsmsigners/finalizers, quorumbackups/finalizers]
    verbs: [update]
  # Creates or adopts an organization's namespace, and sets its Pod Security labels and no-prune annotations. The admission policy
  # quorum-operator-namespaces denies changes to namespaces without the organization label.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch, create, patch]
  # Reads which Kubernetes nodes are cordoned, tainted for removal or being deleted, and their region and zone.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  # Binds its role in organizations' namespaces. The admission policy quorum-operator-role-bindings restricts the namespace, subject and role.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [get, create, patch]
  # The only ClusterRole that the operator can bind to itself.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [quorum-operator-organization]
    verbs: [bind]
  # Checks whether everyone, or another organization, can read an organization's keys.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    verbs: [list]
  # Reads the roles that are bound to such subjects.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    verbs: [get]
  # Writes one ChecklistReport per Consortium. The report is garbage-collected with its Consortium.
  - apiGroups: [quorum-operator.io]
    resources: [checklistreports]
    verbs: [get, create, patch]
  {{- if (.Values.openshift).enabled }}
  # With openshift.enabled: lets the pods in organizations' namespaces use the nonroot-v2 SCC.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [quorum-operator-scc]
    verbs: [bind]
  # With openshift.enabled: adopts the report of a Consortium that was re-created. OpenShift requires delete to change an owner reference.
  - apiGroups: [quorum-operator.io]
    resources: [checklistreports]
    verbs: [delete]
  {{- end }}
  {{- if (.Values.rancher).enabled }}
  # With rancher.enabled: Rancher's webhook requires this verb to set Pod Security labels. It gives no access to projects. The admission
  # policy quorum-operator-namespaces lets it enforce only the level restricted, on organizations' namespaces.
  - apiGroups: [management.cattle.io]
    resources: [projects]
    verbs: [updatepsa]
  {{- end }}
  # Reads the region of the volumes that ledger pods use.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  # Checks whether the StorageClass of an unbound claim exists, while its pod cannot be scheduled.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  # Reads the NetworkPolicies of the operator's namespace and of an in-cluster vault, which affect the checklist's network probe.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list]
  # Checks that the admission policy denies nodes/proxy. No Kubernetes node has this name, so the permission gives no access
  # even if the policy is missing.
  - apiGroups: [""]
    resources: [nodes/proxy]
    resourceNames: [checklist-probe.quorum-operator.io]
    verbs: [get]
  # Repeats Role quorum-operator-api-server-addresses, which kustomize's namespace setting moves out of namespace default.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
  # Repeats the other rule of that Role.
  - apiGroups: [""]
    resources: [services]
    resourceNames: [kubernetes]
    verbs: [get]
  # Records events. A Consortium is cluster-scoped, so its events are in the default namespace.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorum-operator
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: quorum-operator
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: {{ .Release.Namespace }}
