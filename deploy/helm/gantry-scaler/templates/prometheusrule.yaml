{{- if (.Values.prometheusRule).enabled }}
{{- /* No namespace matcher: with honorLabels, that label is the workload's. */}}
{{- $name := include "gantry-scaler.name" . }}
{{- $rule := include "gantry-scaler.prometheusRule" (list . (printf "job=%q" $name)) }}
{{- $rule = replace "--namespace=gantry-system" (printf "--namespace=%s" .Release.Namespace) $rule }}
{{- replace "deploy/gantry-scaler" (printf "deploy/%s" $name) $rule }}
{{- end }}
