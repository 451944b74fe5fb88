{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "gantry.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # clients
    - ports:
        - {port: remoting, protocol: TCP}
        {{- range include "gantry.brokerPorts" . | fromJsonArray }}
        - {port: broker-{{ . }}, protocol: TCP}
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
    - ports: # DNS
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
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
{{- end }}
