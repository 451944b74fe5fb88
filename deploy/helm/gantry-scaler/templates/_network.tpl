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
