# Clients' name server and broker. Ports are the pods' own: clients are told them.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry-proxy.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- if eq .Values.service.type "LoadBalancer" }}
  externalTrafficPolicy: {{ .Values.service.externalTrafficPolicy }}
  {{- end }}
  selector:
    {{- include "gantry-proxy.selector" . | nindent 4 }}
  ports:
    - name: remoting
      port: {{ .Values.port }}
      targetPort: remoting
      {{- if $.Values.istio }}
      appProtocol: tcp
      {{- end }}
    {{- with (.Values.grpc).port }}
    - name: grpc
      port: {{ . }}
      targetPort: grpc
      appProtocol: tcp # one client's calls should stay on one replica
    {{- end }}
    {{- range include "gantry-proxy.brokerPorts" . | fromJsonArray }}
    - name: broker-{{ . }}
      port: {{ . }}
      targetPort: broker-{{ . }}
      {{- if $.Values.istio }}
      appProtocol: tcp
      {{- end }}
    {{- end }}
---
# For who scrapes and who operates. Without an address of its own: each pod has its own numbers.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry-proxy.adminName" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
    gantry/service: admin
spec:
  clusterIP: None
  selector:
    {{- include "gantry-proxy.selector" . | nindent 4 }}
  ports:
    - name: admin
      port: {{ .Values.admin.port }}
      targetPort: admin
