{{- /* Prints the Consortium. */}}
{{- define "quorum-network.consortium" }}
  {{- $entries := list }}
  {{- $validators := list }}
  {{- range $name, $organization := .organizations }}
    {{- $entry := dict "name" $name }}
    {{- if and .host (not .validators) (not .members) }}{{ $_ := set $entry "tenant" true }}{{ end }}
    {{- if ne (include "quorum-network.tesseraNamespace" .) .namespace }}{{ $_ := set $entry "transactionManagers" "Namespace" }}{{ end }}
    {{- include "quorum-network.merge" (list $entry .entry) }}
    {{- $entries = append $entries $entry }}
    {{- range $node, $fields := .validators }}
      {{- $validator := dict "organization" $name }}
      {{- include "quorum-network.merge" (list $validator (ternary $fields (dict "node" $node) $organization.isRemote)) }}
      {{- $validators = append $validators $validator }}
    {{- end }}
  {{- end }}
  {{- $derived := dict "organizations" $entries }}
  {{- with $validators }}{{ $_ := set $derived "validators" . }}{{ end }}
  {{- if not .values.consortium.genesis }}{{ $_ := set $derived "genesis" (dict "create" dict) }}{{ end }}
  {{- include "quorum-network.resource" (dict "kind" "Consortium" "metadata" (dict "name" .values.name) "derived" $derived "fields" .values.consortium) }}
{{- end }}

{{- /* Prints an organization's Namespaces. They hold its keys and volumes, so no tool may delete them. */}}
{{- define "quorum-network.namespaces" }}
  {{- $organization := .organization }}
  {{- /* The operator also sets the Pod Security label. Admission would refuse a tool that removes it from an adopted Namespace. */}}
  {{- $labels := dict
    "quorum-operator.io/consortium" .values.name
    "quorum-operator.io/organization" $organization.name
    "pod-security.kubernetes.io/enforce" "restricted" }}
  {{- $annotations := dict
    "helm.sh/resource-policy" "keep"
    "argocd.argoproj.io/sync-options" "Prune=false,Delete=false"
    "kustomize.toolkit.fluxcd.io/prune" "disabled" }}
  {{- range list $organization.namespace (include "quorum-network.tesseraNamespace" $organization) | uniq }}
    {{- $metadata := dict }}
    {{- include "quorum-network.merge" (list $metadata $organization.namespaceMetadata (dict "name" . "labels" $labels "annotations" $annotations)) }}
    {{- include "quorum-network.finish" (list $metadata (printf "Namespace %s, metadata" .)) }}
---
{{ toYaml (dict "apiVersion" "v1" "kind" "Namespace" "metadata" $metadata) }}
  {{- end }}
{{- end }}

{{- /*
Prints the Namespaces that this release kept after their organization or its Tessera was removed. Helm 3 cannot roll back to
an object that exists but is missing from the current revision.
*/}}
{{- define "quorum-network.keptNamespaces" }}
  {{- $rendered := dict }}
  {{- range .organizations }}
    {{- if not .isRemote }}
      {{- $_ := set $rendered .namespace true }}
      {{- $_ := set $rendered (include "quorum-network.tesseraNamespace" .) true }}
    {{- end }}
  {{- end }}
  {{- range (lookup "v1" "Namespace" "" "").items }}
    {{- $labels := .metadata.labels | default dict }}
    {{- $annotations := .metadata.annotations | default dict }}
    {{- if and
      (eq (get $labels "quorum-operator.io/consortium") $.values.name)
      (eq (get $annotations "meta.helm.sh/release-name") $.release.Name)
      (eq (get $annotations "meta.helm.sh/release-namespace") $.release.Namespace)
      (not (or .metadata.deletionTimestamp (hasKey $rendered .metadata.name))) }}
      {{- $organization := dict "name" (get $labels "quorum-operator.io/organization") "namespace" .metadata.name }}
      {{- include "quorum-network.namespaces" (dict "values" $.values "organization" $organization) }}
    {{- end }}
  {{- end }}
{{- end }}
