apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry-scaler.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  {{- if .Values.nodeLocal }}
  internalTrafficPolicy: Local
  {{- end }}
  selector:
    {{- include "gantry-scaler.selector" . | nindent 4 }}
  ports:
    - name: grpc
      port: {{ .Values.grpc.port }}
      targetPort: grpc
      appProtocol: kubernetes.io/h2c
    {{- if .Values.metrics.enabled }}
    - name: metrics
      port: {{ .Values.metrics.port }}
      targetPort: metrics
    {{- end }}
    {{- if .Values.page.enabled }}
    - name: http
      port: {{ .Values.page.port }}
      targetPort: http
    {{- end }}
    {{- if .Values.metricsApi.enabled }}
    - name: metrics-api
      port: 443
      targetPort: metrics-api
    {{- end }}
{{- if include "gantry-scaler.hasPeers" . }}
---
# KEDA polls one replica. The one that receives `gantry explain` finds the others by this name.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry-scaler.name" . }}-peers
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "gantry-scaler.selector" . | nindent 4 }}
  ports:
    - name: http
      port: {{ .Values.page.port }}
      targetPort: http
{{- end }}
