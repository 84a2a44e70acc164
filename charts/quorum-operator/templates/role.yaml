# What the operator may do in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # Makes the Secrets of the next rule. A right to create cannot be narrowed by name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # Its own certificate authority and client certificate; no other Secret here.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [quorum-operator-ca, quorum-operator-client-tls]
    verbs: [get, patch]
  {{- if (.Values.monitoring).namespace }}
  # The client certificate for Prometheus.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [quorum-operator-monitoring-tls]
    verbs: [get, patch]
  # Makes the ConfigMap of the next rule. A right to create cannot be narrowed by name.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  # The authorities of all organizations, by which Prometheus knows whom it scrapes.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [quorum-operator-monitoring-ca]
    verbs: [get, patch]
  {{- end }}
  # The pod that tries connections which nobody listed: a Job every ten minutes, and when a network policy changes. It ends within
  # seconds, and is taken away.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, delete]
  # What that pod found out, from its status. A right to list cannot be narrowed by name.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  # Sees which alerts Prometheus is given.
  - apiGroups: [monitoring.coreos.com]
    resources: [prometheusrules]
    resourceNames: [quorum]
    verbs: [get]
  # Leader election, and the roll-out lock of each consortium (rollout-<consortium>): makes, takes and releases leases. Their names
  # depend on those of Consortiums, which a rule cannot say.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorum-operator
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-operator-api-server-addresses
  namespace: default
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # The addresses of the API server, for the NetworkPolicy of the token Job.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
  # The address of its Service, for the same.
  - apiGroups: [""]
    resources: [services]
    resourceNames: [kubernetes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator-api-server-addresses
  namespace: default
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorum-operator-api-server-addresses
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: {{ .Release.Namespace }}
{{- $checklist := .Values.checklist | default dict }}
{{- range $place := compact (uniq (list ($checklist.sensors | default dict).namespace ($checklist.collectors | default dict).namespace)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-operator-watchers
  namespace: {{ $place }}
  labels:
    {{- include "quorum-operator.labels" $ | nindent 4 }}
rules:
  # Sees on which machines the sensors of the intrusion detection, or the collectors of logs, are ready.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator-watchers
  namespace: {{ $place }}
  labels:
    {{- include "quorum-operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorum-operator-watchers
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- with (.Values.statusReaders | default (dict "groups" (list "system:authenticated"))).groups }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-operator-status-readers
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" $ | nindent 4 }}
rules:
  # For users (the Helm value statusReaders.groups), not for the operator: the kubectl plugin reads the leader Lease to report stale status.
  # The Lease holds the name of the leader's pod and the time of its last renewal.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [quorum-operator]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator-status-readers
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorum-operator-status-readers
subjects:
  {{- range . }}
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: {{ . | quote }}
  {{- end }}
{{- end }}
