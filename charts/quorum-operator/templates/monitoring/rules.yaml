{{- /* Alerts from files/alerts.yaml, which also works as a plain Prometheus rule file. */ -}}
{{- $monitoring := .Values.monitoring | default dict }}
{{- $rules := $monitoring.rules | default dict }}
{{- if and $rules.enabled $monitoring.namespace (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: quorum
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
    {{- with ($monitoring.monitors | default dict).labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $text := .Files.Get "files/alerts.yaml" }}
  {{- with $rules.runbookUrl }}
  {{- $text = $text | replace "runbook_url: docs/" (printf "runbook_url: %s/docs/" .) }}
  {{- end }}
  {{- $text | nindent 2 }}
{{- end }}
