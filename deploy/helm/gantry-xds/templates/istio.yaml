{{- $policy := .Values.networkPolicy }}
{{- $admin := dict "port" .Values.admin.port "namespaces" (prepend ($policy.metricsNamespaces | default list) .Release.Namespace) }}
{{- include "gantry-xds.istioPolicies" (dict "root" . "name" (include "gantry-xds.name" .) "labels" (include "gantry-xds.labels" .) "selector" (include "gantry-xds.selector" .) "clients" $policy.clients "restricted" (list $admin)) }}
