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
    # Proxies, in any namespace.
    - ports:
        - {port: xds, protocol: TCP}
    # Prometheus and operators.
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
    - ports: # name servers and brokers
        {{- range .Values.networkPolicy.rocketmqPorts }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
{{- end }}
