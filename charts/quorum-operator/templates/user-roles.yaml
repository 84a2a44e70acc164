# For the people who run an organization. The chart neither binds nor aggregates the roles in this file. See docs/security-model.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-editor
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # Manages the organization's resources, and runs restart, rollout, backup and rotate.
  - apiGroups: [quorum-operator.io]
    resources: [quorumnodes, tesseranodes, hsmsigners, quorumbackups]
    verbs: [get, list, watch, create, update, patch, delete]
  # Provides JWK Sets and CAs, and requests a signer check.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create, update, patch]
  # Restarts a gateway or a database.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  # Finds gateways and their CA, and collects a support bundle.
  - apiGroups: [""]
    resources: [pods, services, configmaps, persistentvolumeclaims, events, resourcequotas, limitranges]
    verbs: [get, list, watch]
  # Reads logs, and the namespace's labels and emergency.
  - apiGroups: [""]
    resources: [pods/log, namespaces]
    verbs: [get]
  # Reads the workloads.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [get, list, watch]
  # Reads the Jobs of backups and checks.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch]
  # Reads who may connect.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch]
  # Reads why a drain waits.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch]
---
# Read-only, without Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-auditor
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # Reads the organization's resources.
  - apiGroups: [quorum-operator.io]
    resources: [quorumnodes, tesseranodes, hsmsigners, quorumbackups]
    verbs: [get, list, watch]
  # Reads the networks and their reports, if the role is bound cluster-wide.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums, checklistreports]
    verbs: [get, list, watch]
  # Lets plan check that a volume can grow, if the role is bound cluster-wide.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  # Reads who has permissions in the namespace.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch]
  # Finds gateways and their CA, and collects a support bundle.
  - apiGroups: [""]
    resources: [pods, services, configmaps, persistentvolumeclaims, events, resourcequotas, limitranges]
    verbs: [get, list, watch]
  # Reads logs, and the namespace's labels and emergency.
  - apiGroups: [""]
    resources: [pods/log, namespaces]
    verbs: [get]
  # Reads the workloads.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [get, list, watch]
  # Reads the Jobs of backups and checks.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch]
  # Reads who may connect.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch]
  # Reads why a drain waits.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch]
---
# The cluster-scoped kinds, which a RoleBinding cannot grant.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-consortium-viewer
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # Runs status, plan, validators, rollout status and checklist.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums, checklistreports]
    verbs: [get, list, watch]
  # Lets plan check that a volume can grow.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
---
# For commands that call a gateway. Bind it only in a namespace reserved for relays: a Job can read its namespace's Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-relay
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # Runs the relay.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, patch, delete]
  # Finds the relay's pod, or why it has none.
  - apiGroups: [""]
    resources: [pods, events]
    verbs: [list]
  # Connects to the relay.
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
