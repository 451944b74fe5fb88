{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry-controller.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-controller.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "gantry-controller.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # brokers, operators and the other controllers
    - ports:
        - {port: controller, protocol: TCP}
      {{- with .Values.networkPolicy.clients }}
      from:
        - podSelector:
            matchLabels:
              {{- include "gantry-controller.selector" $ | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
    # who scrapes, and who reads the page; the kubelet's probes come from the node and are not held back
    - ports:
        - {port: http, protocol: TCP}
      {{- with .Values.networkPolicy.metricsNamespaces }}
      from:
        - podSelector: {}
        {{- range . }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ . }}
        {{- end }}
      {{- end }}
  egress:
    {{- if not (or .Values.networkPolicy.brokerPorts .Values.networkPolicy.nameServerPorts) }}
    - {}
    {{- else }}
    {{- include "gantry-controller.egressToDns" . | nindent 4 }}
    - to: # the other controllers
        - podSelector:
            matchLabels:
              {{- include "gantry-controller.selector" . | nindent 14 }}
      ports:
        - {port: controller, protocol: TCP}
    - ports: # brokers, to tell them of a new master, and their name servers
        {{- range concat (.Values.networkPolicy.brokerPorts | default (list 10911)) (.Values.networkPolicy.nameServerPorts | default (list 9876)) }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
{{- end }}
