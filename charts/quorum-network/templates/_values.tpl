{{- /* Operations on values. A template can return only text, so these change their first argument in place. */}}

{{- /*
Merges maps into the first of the list, from left to right. Maps merge, and any other value replaces. Layers that are not
maps are skipped. Sprig's mergeOverwrite is not used, because it ignores an empty value.
*/}}
{{- define "quorum-network.merge" }}
  {{- $target := first . }}
  {{- range $layer := rest . }}
    {{- if kindIs "map" $layer }}
      {{- range $key, $value := $layer }}
        {{- if kindIs "map" $value }}
          {{- if not (kindIs "map" (get $target $key)) }}{{ $_ := set $target $key dict }}{{ end }}
          {{- include "quorum-network.merge" (list (get $target $key) $value) }}
        {{- else }}
          {{- $_ := set $target $key $value }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Prints (list VALUES VARIABLES) as JSON, with each $(variable) replaced in keys and values. */}}
{{- define "quorum-network.substitute" }}
  {{- $text := toJson (first .) }}
  {{- range $name, $value := last . }}{{ $text = replace (printf "$(%s)" $name) $value $text }}{{ end }}
  {{- $text }}
{{- end }}

{{- /* Removes the null fields of (list VALUE PATH), and fails on a variable that was not replaced. */}}
{{- define "quorum-network.finish" }}
  {{- $value := first . }}
  {{- $path := last . }}
  {{- if kindIs "map" $value }}
    {{- range $key, $child := $value }}
      {{- if kindIs "invalid" $child }}
        {{- $_ := unset $value $key }}
      {{- else }}
        {{- include "quorum-network.finish" (list $child (printf "%s.%s" $path $key)) }}
      {{- end }}
    {{- end }}
  {{- else if kindIs "slice" $value }}
    {{- range $index, $child := $value }}
      {{- include "quorum-network.finish" (list $child (printf "%s[%d]" $path $index)) }}
    {{- end }}
  {{- else if kindIs "string" $value }}
    {{- with regexFind `\$\([a-z][a-z-]*\)` $value }}
      {{- fail (printf "%s has the placeholder %s. Replace it with a value. An organization's settings can use $(consortium), $(organization) and $(namespace)." $path .) }}
    {{- end }}
  {{- end }}
{{- end }}
