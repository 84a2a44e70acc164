{{- /* Prints an organization's HsmSigner. */}}
{{- define "quorum-network.signer" }}
  {{- $fields := .organization.signer }}
  {{- $derived := dict }}
  {{- with .organization.host }}{{ $derived = dict "placement" "Deployment" "host" (dict "organization" .) }}{{ end }}
  {{- /* An embedded database would tie the signer's users and records to one node. */}}
  {{- if and (not $fields.database) (eq .values.consortium.environment "Development") }}{{ $_ := set $derived "database" (dict "provision" dict) }}{{ end }}
  {{- /* The shared placement is that of organizations with nodes. */}}
  {{- if .organization.host }}{{ $fields = omit $fields "placement" }}{{ end }}
  {{- include "quorum-network.member" (dict "values" .values "organization" .organization "kind" "HsmSigner" "derived" $derived "fields" $fields) }}
{{- end }}

{{- /* Prints an organization's TesseraNode. */}}
{{- define "quorum-network.tessera" }}
  {{- $fields := .organization.tessera }}
  {{- $derived := dict }}
  {{- if eq .values.consortium.environment "Development" }}
    {{- $_ := set $derived "keys" (list (dict "name" "payloads" "secretRef" (dict "name" (printf "%s-key" $fields.metadata.name) "generate" true))) }}
    {{- if not $fields.database }}{{ $_ := set $derived "database" (dict "embedded" dict) }}{{ end }}
  {{- else if .organization.signer }}
    {{- $_ := set $derived "keys" (list (dict "name" "payloads" "hsmSealed" (dict "signerRef" (dict "name" .organization.signer.metadata.name)))) }}
  {{- end }}
  {{- $metadata := dict "namespace" (include "quorum-network.tesseraNamespace" .organization) }}
  {{- include "quorum-network.member" (dict "values" .values "organization" .organization "kind" "TesseraNode" "metadata" $metadata "derived" $derived "fields" $fields) }}
{{- end }}

{{- /* Prints an organization's QuorumBackups. A Job reads only its own namespace, so Tessera's namespace gets a second one. */}}
{{- define "quorum-network.backups" }}
  {{- $organization := .organization }}
  {{- $fields := $organization.backup }}
  {{- $nightly := dict "schedule" "0 3 * * *" }}
  {{- $derived := deepCopy $nightly }}
  {{- $nodes := concat (keys $organization.members | sortAlpha) (keys $organization.validators | sortAlpha) }}
  {{- if not $nodes }}
    {{- $fields = omit $fields "chainData" }}
  {{- else if kindIs "map" $fields.chainData }}
    {{- $_ := set $derived "chainData" (dict "nodeRef" (dict "name" (first $nodes))) }}
  {{- end }}
  {{- include "quorum-network.member" (dict "values" .values "organization" $organization "kind" "QuorumBackup" "derived" $derived "fields" $fields) }}
  {{- $namespace := include "quorum-network.tesseraNamespace" $organization }}
  {{- if ne $namespace $organization.namespace }}
    {{- $metadata := dict "name" (printf "%s-tessera" $fields.metadata.name) "namespace" $namespace }}
    {{- include "quorum-network.member" (dict "values" .values "organization" $organization "kind" "QuorumBackup" "metadata" $metadata "derived" $nightly "fields" (omit $fields "chainData" "logs")) }}
  {{- end }}
{{- end }}
