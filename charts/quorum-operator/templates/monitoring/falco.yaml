{{- /* Rules for the platform's Falco; the chart does not run Falco. The values may be absent after an upgrade with --reuse-values. */ -}}
{{- $rules := ((.Values.falco).rules) | default dict }}
{{- if $rules.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorum-falco-rules
  namespace: {{ $rules.namespace | default .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
data:
  quorum-rules.yaml: |
    {{- .Files.Get "files/falco/quorum-rules.yaml" | nindent 4 }}
{{- end }}
