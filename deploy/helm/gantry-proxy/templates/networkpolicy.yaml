{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry-proxy.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "gantry-proxy.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # clients
    - ports:
        - {port: remoting, protocol: TCP}
        {{- if (.Values.grpc).port }}
        - {port: grpc, protocol: TCP}
        {{- end }}
        {{- range include "gantry-proxy.brokerPorts" . | fromJsonArray }}
        - {port: broker-{{ . }}, protocol: TCP}
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    # who scrapes and who operates; the kubelet's probes come from the node and are not held back
    - from:
        - podSelector: {}
        {{- range .Values.networkPolicy.metricsNamespaces }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ . }}
        {{- end }}
      ports:
        - {port: admin, protocol: TCP}
  egress:
    {{- if not .Values.networkPolicy.rocketmqPorts }}
    - {}
    {{- else }}
    {{- include "gantry-proxy.egressToDns" . | nindent 4 }}
    {{- with (.Values.xds).servers }}
    - ports: # control plane
        {{- range splitList ";" . }}
        - {port: {{ splitList ":" . | last }}, protocol: TCP}
        {{- end }}
    {{- end }}
    - ports: # name servers and brokers
        {{- range .Values.networkPolicy.rocketmqPorts }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- include "gantry-proxy.egressToNamed" .Values }}
    {{- end }}
{{- end }}
