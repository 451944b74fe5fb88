{{- $policy := .Values.networkPolicy }}
{{- $admin := dict "port" .Values.admin.port "namespaces" (prepend ($policy.metricsNamespaces | default list) .Release.Namespace) }}
{{- include "gantry-proxy.istioPolicies" (dict "root" . "name" (include "gantry-proxy.name" .) "labels" (include "gantry-proxy.labels" .) "selector" (include "gantry-proxy.selector" .) "clients" $policy.clients "restricted" (list $admin)) }}
