apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gantry-proxy.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
{{- if or (not (.Values.xds).servers) (.Values.acl).identities }}
data:
{{- end }}
{{- with include "gantry-proxy.identities" . }}
  identities: {{ quote . }}
{{- end }}
{{- if not (.Values.xds).servers }}
  mesh.yaml: |
    {{- include "gantry-proxy.config" . | nindent 4 }}
{{- end }}
