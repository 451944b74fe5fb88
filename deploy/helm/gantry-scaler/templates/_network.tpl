{{- /* who may scrape: the namespaces of networkPolicy.metricsNamespaces, or anybody */ -}}
{{- define "gantry-scaler.fromMetricsNamespaces" -}}
{{- with .Values.networkPolicy.metricsNamespaces }}
from:
  {{- range . }}
  - namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ . }}
  {{- end }}
{{- end }}
{{- end -}}

{{- define "gantry-scaler.egressToRocketmq" -}}
{{ include "gantry-scaler.egressToDns" . }}
- ports: # name servers and brokers
    {{- range .Values.networkPolicy.rocketmqPorts }}
    - {port: {{ . }}, protocol: TCP}
    {{- end }}
{{- end -}}

{{- define "gantry-scaler.restrictsEgress" -}}
{{- $restricts := .Values.networkPolicy.restrictEgress -}}
{{- if not (kindIs "bool" $restricts) -}}
  {{- $restricts = .Values.networkPolicy.sourcePorts -}}
  {{- range (.Values.config).sources -}}
    {{- $restricts = or $restricts (. | default dict).allowedAddresses -}}
  {{- end -}}
{{- end -}}
{{- if $restricts -}}true{{- end -}}
{{- end -}}

{{- /* The ports of the servers in the scaler's configuration, as a JSON list. */ -}}
{{- define "gantry-scaler.serverPorts" -}}
{{- include "gantry-scaler.namedPorts" (include "gantry-scaler.config" . | fromYaml) -}}
{{- end -}}

{{- /* A template cannot catch a forbidden lookup, but Helm's error shows this name. */ -}}
{{- define "without this permission, set networkPolicy.kedaNamespace" -}}
{{- lookup "apiregistration.k8s.io/v1" "APIService" "" "v1beta1.external.metrics.k8s.io" | toJson -}}
{{- end -}}

{{- /* The value, or else the namespace from which KEDA serves external metrics. */ -}}
{{- define "gantry-scaler.kedaNamespace" -}}
{{- if .Values.networkPolicy.kedaNamespace -}}
  {{- .Values.networkPolicy.kedaNamespace -}}
{{- else -}}
  {{- $service := include "without this permission, set networkPolicy.kedaNamespace" . | fromJson | dig "spec" "service" dict -}}
  {{- contains "keda" ($service.name | default "") | ternary $service.namespace "keda" -}}
{{- end -}}
{{- end -}}
