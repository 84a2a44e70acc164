{{- /*
Prints one custom resource. `derived` holds the fields of the spec that the chart derives. `fields` holds the user's, with
`metadata` among them, and wins. A derived map that the user sets to false is left out.
*/}}
{{- define "quorum-network.resource" }}
  {{- $spec := dict }}
  {{- include "quorum-network.merge" (list $spec .derived (omit .fields "metadata")) }}
  {{- range $key := list "signerRef" "tesseraRef" "tenants" "chainData" }}
    {{- if eq (toJson (get $spec $key)) "false" }}{{ $_ := unset $spec $key }}{{ end }}
  {{- end }}
  {{- $metadata := dict }}
  {{- include "quorum-network.merge" (list $metadata .fields.metadata .metadata) }}
  {{- $where := printf "%s %s" .kind (list $metadata.namespace $metadata.name | compact | join "/") }}
  {{- include "quorum-network.finish" (list $metadata (printf "%s, metadata" $where)) }}
  {{- include "quorum-network.finish" (list $spec (printf "%s, spec" $where)) }}
---
{{ toYaml (dict "apiVersion" "quorum-operator.io/v1alpha1" "kind" .kind "metadata" $metadata "spec" $spec) }}
{{- end }}

{{- /* Prints a resource of an organization. Takes the same arguments, and `values` and `organization`. */}}
{{- define "quorum-network.member" }}
  {{- $derived := dict "consortiumRef" (dict "name" .values.name) "organization" .organization.name "environment" .values.consortium.environment }}
  {{- include "quorum-network.merge" (list $derived .derived) }}
  {{- $metadata := dict "namespace" .organization.namespace }}
  {{- include "quorum-network.merge" (list $metadata .metadata) }}
  {{- include "quorum-network.resource" (dict "kind" .kind "metadata" $metadata "derived" $derived "fields" .fields) }}
{{- end }}

{{- /* Prints the namespace of an organization's TesseraNode. */}}
{{- define "quorum-network.tesseraNamespace" }}
  {{- .namespace }}{{ if eq (dig "tessera" "segment" "" . | toString) "Namespace" }}-tessera{{ end }}
{{- end }}
