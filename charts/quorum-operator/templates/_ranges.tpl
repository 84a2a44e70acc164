{{/*
A CIDR range without host bits and leading zeros, which Kubernetes 1.36 refuses. It is the range that Kubernetes 1.35 reads from the text.
An IPv6 range that needs no change keeps its spelling.
*/}}
{{- define "quorum-operator.cidr" -}}
{{- $address := splitList "/" . | first }}
{{- $length := splitList "/" . | last | atoi }}
{{- $isV6 := contains ":" $address }}
{{- $width := ternary 16 8 $isV6 }}
{{- $groups := list }}
{{- if $isV6 }}
{{- $missing := sub 8 (splitList ":" $address | compact | len) | max 0 | int }}
{{- range $address | replace "::" (printf ":%s" (repeat $missing "0:")) | splitList ":" | compact }}{{ $groups = append $groups (printf "0x%s" . | int) }}{{ end }}
{{- else }}
{{- range splitList "." $address }}{{ $groups = append $groups (atoi .) }}{{ end }}
{{- end }}
{{- if or (ne (len $groups) (ternary 8 4 $isV6)) (gt $length (mul $width (len $groups))) }}
{{- fail (printf "%s is not a CIDR range: write it as 10.0.8.0/24 or 2001:db8::/64" .) }}
{{- end }}
{{- $masked := list }}
{{- $changed := not $isV6 }}
{{- range $index, $group := $groups }}
{{- if ge $group (ternary 65536 256 $isV6) }}{{ fail (printf "%s is not a CIDR range: a number in its address is too large" $) }}{{ end }}
{{- $size := 1 }}
{{- range until (sub (mul $width (add1 $index)) $length | max 0 | min $width | int) }}{{ $size = mul $size 2 }}{{ end }}
{{- $changed = or $changed (ne (mod $group $size) 0) }}
{{- $masked = append $masked (sub $group (mod $group $size) | printf (ternary "%x" "%d" $isV6)) }}
{{- end }}
{{- $changed | ternary (regexReplaceAll "(^0|:0)(:0)+$" (join (ternary ":" "." $isV6) $masked) "::") $address }}/{{ $length }}
{{- end }}

{{/* A list of ranges, NetworkPolicy peers or rules as JSON, with every CIDR range in it normalized. */}}
{{- define "quorum-operator.ranges" -}}
{{- $json := toJson (. | default list) }}
{{- range regexFindAll `"([0-9]+([.][0-9]+)+|[0-9a-fA-F]*:[0-9a-fA-F:]*)/[0-9]+"` $json -1 }}
{{- $json = replace . (include "quorum-operator.cidr" (trimAll `"` .) | quote) $json }}
{{- end }}
{{- $json }}
{{- end }}
