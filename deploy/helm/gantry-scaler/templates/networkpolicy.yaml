{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry-scaler.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "gantry-scaler.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # KEDA's operator; the kubelet's probes come from the node and are not held back
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ include "gantry-scaler.kedaNamespace" . }}
      ports:
        - {port: grpc, protocol: TCP}
    {{- if .Values.metrics.enabled }}
    - ports:
        - {port: metrics, protocol: TCP}
      {{- include "gantry-scaler.fromMetricsNamespaces" . | nindent 6 }}
    {{- end }}
    {{- if .Values.page.enabled }}
    # the page is for `kubectl port-forward` and for what runs in its namespace
    - from:
        - podSelector: {}
      ports:
        - {port: http, protocol: TCP}
    {{- end }}
    {{- if .Values.metricsApi.enabled }}
    # the API server, which has no pod in most clusters; it shows a certificate
    - ports:
        - {port: metrics-api, protocol: TCP}
    {{- end }}
  egress:
    {{- if not (include "gantry-scaler.restrictsEgress" .) }}
    - {}
    {{- else }}
    {{- include "gantry-scaler.egressToRocketmq" . | nindent 4 }}
    {{- with .Values.networkPolicy.sourcePorts }}
    - ports: # Kafka, Prometheus and scraped pods
        {{- range . }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- include "gantry-scaler.egressToNamed" (include "gantry-scaler.config" . | fromYaml) }}
    {{- if include "gantry-scaler.hasPeers" . }}
    - to: # the other replicas
        - podSelector:
            matchLabels:
              {{- include "gantry-scaler.selector" . | nindent 14 }}
      ports:
        - {port: {{ .Values.page.port }}, protocol: TCP}
    {{- end }}
    {{- if include "gantry-scaler.asksApiServer" . }}
    - ports: # the API server
        {{- range .Values.networkPolicy.apiServerPorts }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- end }}
{{- end }}
