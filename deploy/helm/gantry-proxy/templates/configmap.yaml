apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
{{- if not (.Values.xds).servers }}
data:
  mesh.yaml: |
    {{- include "gantry.config" . | nindent 4 }}
{{- end }}
