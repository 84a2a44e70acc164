{{- /* Prints an organization's QuorumNodes. */}}
{{- define "quorum-network.nodes" }}
  {{- $organization := .organization }}
  {{- $tesseraRef := dict }}
  {{- with $organization.tessera }}
    {{- $_ := set $tesseraRef "name" .metadata.name }}
    {{- $namespace := include "quorum-network.tesseraNamespace" $organization }}
    {{- if ne $namespace $organization.namespace }}{{ $_ := set $tesseraRef "namespace" $namespace }}{{ end }}
  {{- end }}

  {{- /* Tenants are served by the members that can have no private state, or else by the validators. */}}
  {{- $serving := list }}
  {{- range $name, $fields := $organization.members }}
    {{- $hasTessera := ternary $fields.tesseraRef $tesseraRef (hasKey $fields "tesseraRef") }}
    {{- if not (or $hasTessera $fields.adopt (eq (toJson $fields.tenants) "false")) }}{{ $serving = append $serving $name }}{{ end }}
  {{- end }}
  {{- $serving = $serving | default (keys $organization.validators) }}
  {{- if and $organization.tenants (not $serving) }}
    {{- fail (printf "organizations.%s is the host of %s, but has no node that can serve a tenant. Add a member, with tesseraRef: false if the organization has Tessera." $organization.name (first $organization.tenants)) }}
  {{- end }}

  {{- range $role, $nodes := dict "Validator" $organization.validators "Member" $organization.members }}
    {{- range $name, $fields := $nodes }}
      {{- $derived := dict "role" $role }}
      {{- if and $organization.signer (not $organization.host) }}{{ $_ := set $derived "signerRef" (dict "name" $organization.signer.metadata.name) }}{{ end }}
      {{- if and $tesseraRef (eq $role "Member") }}{{ $_ := set $derived "tesseraRef" $tesseraRef }}{{ end }}
      {{- if and $organization.tenants (has $name $serving) }}{{ $_ := set $derived "tenants" (dict "organizations" $organization.tenants) }}{{ end }}
      {{- if eq $role "Validator" }}{{ include "quorum-network.refuseLeaving" (list $organization.namespace $name) }}{{ end }}
      {{- include "quorum-network.member" (dict "values" $.values "organization" $organization "kind" "QuorumNode" "metadata" (dict "name" $name) "derived" $derived "fields" $fields) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /*
Fails if the validator (list NAMESPACE NAME) is being deleted. Helm would report success, and the validator would still be
voted out and disappear. Argo CD and helm template find nothing, because they render without a cluster.
*/}}
{{- define "quorum-network.refuseLeaving" }}
  {{- if dig "metadata" "deletionTimestamp" "" (lookup "quorum-operator.io/v1alpha1" "QuorumNode" (first .) (last .)) }}
    {{- fail (printf "QuorumNode %s is still being deleted. Wait until it is gone, and run Helm again. To keep it without a vote, see docs/runbooks/RemovalNeedsConfirmation.md." (join "/" .)) }}
  {{- end }}
{{- end }}
