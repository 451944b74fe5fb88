{{- /* A quantity as a whole number of thousandths, so that CPU and memory share the arithmetic. An absent one is 0. */ -}}
{{- define "gantry-scaler.thousandths" -}}
{{- $text := toString (default 0 .) }}
{{- $suffix := regexFind "[a-zA-Z]+$" $text }}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15
  "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 }}
{{- mulf (trimSuffix $suffix $text) (get $factors $suffix) 1000 | minf 1e18 | ceil | int64 }}
{{- end }}

{{- /* Takes (list KIND NAMESPACE). A template cannot catch a forbidden lookup, but Helm's error shows this name. */ -}}
{{- define "without this permission, set fitResources=false" -}}
{{- lookup "v1" (first .) (last .) "" | toJson }}
{{- end }}

{{- /* What the namespace's LimitRanges and quotas demand of one resource, in thousandths. Takes (list $ NAME). */ -}}
{{- define "gantry-scaler.namespaceBounds" -}}
{{- $namespace := (first .).Release.Namespace }}
{{- $name := last . }}
{{- $bounds := dict }}
{{- range (include "without this permission, set fitResources=false" (list "LimitRange" $namespace) | fromJson).items }}
{{- /* Each pod has one container, so the bounds for pods and for containers both apply. */}}
{{- range $item := .spec.limits }}
{{- range $field := list "min" "max" "default" "maxLimitRequestRatio" }}
{{- with include "gantry-scaler.thousandths" (dig $field $name 0 $item) | int64 }}
{{- $known := get $bounds $field | default . }}
{{- $_ := set $bounds $field (eq $field "min" | ternary (max $known .) (min $known .)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- range (include "without this permission, set fitResources=false" (list "ResourceQuota" $namespace) | fromJson).items }}
{{- $hard := .spec.hard | default dict }}
{{- if hasKey $hard (print "limits." $name) }}{{ $_ := set $bounds "needsLimit" true }}{{ end }}
{{- if pick $hard $name (print "requests." $name) }}{{ $_ := set $bounds "needsRequest" true }}{{ end }}
{{- end }}
{{- toJson $bounds }}
{{- end }}

{{- /* A container's resources. With fitResources, they are moved into the namespace's bounds. Takes (list $ RESOURCES). */ -}}
{{- define "gantry-scaler.resources" -}}
{{- $root := first . }}
{{- $resources := deepCopy (last . | default dict) }}
{{- /* For each resource: its unit, that unit in thousandths, and the request and limit where the values have none. */}}
{{- $kinds := dict
  "cpu" (dict "unit" "m" "size" 1 "request" 50 "limit" 500)
  "memory" (dict "unit" "" "size" 1000 "request" (mul 64 1048576000) "limit" (mul 256 1048576000)) }}
{{- range $name, $kind := and $root.Values.fitResources $kinds | default dict }}
{{- with include "gantry-scaler.namespaceBounds" (list $root $name) | fromJson }}
{{- $requests := $resources.requests | default dict }}
{{- $limits := $resources.limits | default dict }}
{{- $request := hasKey $requests $name | ternary (include "gantry-scaler.thousandths" (get $requests $name)) $kind.request | max .min }}
{{- $limit := include "gantry-scaler.thousandths" (get $limits $name) | int64 | default .default }}
{{- if or $limit .needsLimit .max .maxLimitRequestRatio }}
{{- $limit = $limit | default $kind.limit | max $request }}
{{- $limit = .max | default $limit | min $limit }}
{{- with .maxLimitRequestRatio }}{{ $request = divf $limit . | mulf 1000 | ceil | max $request }}{{ end }}
{{- $request = min $request $limit }}
{{- $_ := set $resources "limits" (set $limits $name (print (div $limit $kind.size) $kind.unit)) }}
{{- end }}
{{- $_ := set $resources "requests" (set $requests $name (print (divf $request $kind.size | ceil | int64) $kind.unit)) }}
{{- end }}
{{- end }}
{{- toYaml $resources }}
{{- end }}
