apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry-scaler.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
data:
  scaler.yaml: |
    {{- include "gantry-scaler.config" . | nindent 4 }}
  {{- if .Values.nodeLocal }}
  {{- /* Each observer and exporter reads the brokers, so only the Deployment's replicas run them. */}}
  node.yaml: |
    {{- omit (include "gantry-scaler.config" . | fromYaml) "observe" "exporter" | toYaml | nindent 4 }}
  {{- end }}
