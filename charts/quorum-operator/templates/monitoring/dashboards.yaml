{{- /* Grafana dashboards, discovered by label. */ -}}
{{- $dashboards := (.Values.monitoring | default dict).dashboards | default dict }}
{{- if $dashboards.enabled }}
{{- range $path, $content := .Files.Glob "files/dashboards/*.json" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ base $path | trimSuffix ".json" }}-dashboard
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" $ | nindent 4 }}
    {{ $dashboards.label | default "grafana_dashboard" }}: {{ $dashboards.labelValue | default "1" | quote }}
data:
  {{ base $path }}: |
    {{- $content | toString | nindent 4 }}
---
{{- end }}
{{- end }}
