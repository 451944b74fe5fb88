{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry-xds.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-xds.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "gantry-xds.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # Proxies.
    - ports:
        - {port: xds, protocol: TCP}
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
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
    {{- if not .Values.networkPolicy.rocketmqPorts }}
    - {}
    {{- else }}
    {{- include "gantry-xds.egressToDns" . | nindent 4 }}
    - ports: # name servers and brokers
        {{- range .Values.networkPolicy.rocketmqPorts }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- include "gantry-xds.egressToNamed" .Values }}
    {{- end }}
{{- end }}
