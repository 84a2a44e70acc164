{{- $organizations := dict }}
{{- include "quorum-network.organizations" (list $organizations .Values) }}

{{- $selected := .Values.render.organizations }}
{{- if kindIs "string" $selected }}{{ $selected = keys $organizations }}{{ end }}
{{- range $selected }}
  {{- if not (hasKey $organizations .) }}
    {{- fail (printf "render.organizations has %s, which is not a key of organizations. Correct the name." .) }}
  {{- end }}
{{- end }}

{{- if .Values.render.consortium }}
  {{- include "quorum-network.consortium" (dict "values" .Values "organizations" $organizations) }}
  {{- include "quorum-network.keptNamespaces" (dict "values" .Values "organizations" $organizations "release" .Release) }}
{{- end }}
{{- range $name, $organization := $organizations }}
  {{- if not .isRemote }}
    {{- $context := dict "values" $.Values "organization" $organization }}
    {{- if $.Values.render.consortium }}{{ include "quorum-network.namespaces" $context }}{{ end }}
    {{- if has $name $selected }}
      {{- include "quorum-network.nodes" $context }}
      {{- if .signer }}{{ include "quorum-network.signer" $context }}{{ end }}
      {{- if .tessera }}{{ include "quorum-network.tessera" $context }}{{ end }}
      {{- if .backup }}{{ include "quorum-network.backups" $context }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
