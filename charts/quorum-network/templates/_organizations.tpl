{{- /*
Fills (list RESULT VALUES) with each organization's settings by name: its own merged over the defaults, with variables replaced.
The maps validators and members then hold each node's complete fields. Resources that are left out are absent.
*/}}
{{- define "quorum-network.organizations" }}
  {{- $result := first . }}
  {{- $values := last . }}
  {{- range $name, $own := $values.organizations }}
    {{- $isRemote := eq (toJson (dig "entry" "hosted" true $own)) "false" }}
    {{- $shared := ternary dict $values.defaults $isRemote }}
    {{- if $own.host }}{{ $shared = omit $shared "validators" "members" "tessera" }}{{ end }}

    {{- $variables := dict "consortium" $values.name "organization" $name }}
    {{- $entry := dict }}
    {{- include "quorum-network.merge" (list $entry $shared.entry $own.entry) }}
    {{- $namespace := (include "quorum-network.substitute" (list $entry $variables) | fromJson).namespace | default (printf "%s-%s" $values.name $name) }}
    {{- $_ := set $variables "namespace" $namespace }}
    {{- $shared = include "quorum-network.substitute" (list $shared $variables) | fromJson }}
    {{- $own = include "quorum-network.substitute" (list $own $variables) | fromJson }}

    {{- $organization := dict "name" $name "namespace" $namespace "isRemote" $isRemote "entry" dict }}
    {{- include "quorum-network.merge" (list $organization $shared $own) }}
    {{- range $group := list "validators" "members" }}
      {{- $nodes := dict }}
      {{- range $node, $listed := get $organization $group | default dict }}
        {{- if kindIs "map" $listed }}
          {{- $fields := dict }}
          {{- include "quorum-network.merge" (list $fields $shared.nodes (get (get $shared $group | default dict) $node) $own.nodes (get (get $own $group | default dict) $node)) }}
          {{- $_ := set $nodes $node $fields }}
        {{- end }}
      {{- end }}
      {{- $_ := set $organization $group $nodes }}
    {{- end }}
    {{- range $node, $_ := $organization.validators }}
      {{- if hasKey $organization.members $node }}
        {{- fail (printf "organizations.%s has %s in both validators and members. Give one of them another name." $name $node) }}
      {{- end }}
    {{- end }}
    {{- range $resource, $defaultName := dict "signer" "signer" "tessera" "tessera" "backup" "nightly" }}
      {{- if kindIs "map" (get $organization $resource) }}
        {{- $fields := dict "metadata" (dict "name" $defaultName) }}
        {{- include "quorum-network.merge" (list $fields (get $organization $resource)) }}
        {{- $_ := set $organization $resource $fields }}
      {{- else }}
        {{- $_ := unset $organization $resource }}
      {{- end }}
    {{- end }}
    {{- if and $isRemote (or $organization.members $organization.signer $organization.tessera $organization.backup $organization.host) }}
      {{- fail (printf "organizations.%s runs in another cluster, so it takes only entry and validators. Remove its other settings, or entry.hosted." $name) }}
    {{- end }}
    {{- $_ := set $organization "tenants" list }}
    {{- $_ := set $result $name $organization }}
  {{- end }}

  {{- range $name, $tenant := $result }}
    {{- with $tenant.host }}
      {{- $host := get $result . }}
      {{- if or (not $host) $host.isRemote }}
        {{- fail (printf "organizations.%s.host is %s, which is not an organization in this cluster. Name a key of organizations." $name .) }}
      {{- end }}
      {{- if not $tenant.signer }}
        {{- fail (printf "organizations.%s has a host but no signer. Add signer to it or to defaults." $name) }}
      {{- end }}
      {{- if ne (toJson $tenant.consent) "false" }}{{ $_ := set $host "tenants" (append $host.tenants $name) }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
