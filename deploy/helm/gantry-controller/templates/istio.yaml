{{- $policy := .Values.networkPolicy }}
{{- $restricted := list }}
{{- with $policy.metricsNamespaces }}
  {{- $restricted = list (dict "port" $.Values.http.port "namespaces" (prepend . $.Release.Namespace)) }}
{{- end }}
{{- include "gantry-controller.istioPolicies" (dict "root" . "name" (include "gantry-controller.name" .) "labels" (include "gantry-controller.labels" .) "selector" (include "gantry-controller.selector" .) "clients" $policy.clients "restricted" $restricted) }}
