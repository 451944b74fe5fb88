{{- $policy := .Values.networkPolicy }}
{{- $restricted := list (dict "port" .Values.grpc.port "namespaces" (list (include "gantry-scaler.kedaNamespace" .))) }}
{{- if and .Values.metrics.enabled $policy.metricsNamespaces }}
  {{- $restricted = append $restricted (dict "port" .Values.metrics.port "namespaces" $policy.metricsNamespaces) }}
{{- end }}
{{- if .Values.page.enabled }}
  {{- $restricted = append $restricted (dict "port" .Values.page.port "namespaces" (list .Release.Namespace)) }}
{{- end }}
{{- include "gantry-scaler.istioPolicies" (dict "root" . "name" (include "gantry-scaler.name" .) "labels" (include "gantry-scaler.labels" .) "selector" (include "gantry-scaler.selector" .) "restricted" $restricted) }}

{{- if .Values.exporter.enabled }}
{{- $restricted = list }}
{{- with $policy.metricsNamespaces }}
  {{- $restricted = list (dict "port" $.Values.exporter.port "namespaces" .) }}
{{- end }}
{{- include "gantry-scaler.istioPolicies" (dict "root" . "name" (include "gantry-scaler.exporterName" .) "labels" (include "gantry-scaler.exporterLabels" .) "selector" (include "gantry-scaler.exporterSelector" .) "restricted" $restricted) }}
{{- end }}

{{- if and .Values.istio .Values.metricsApi.enabled }}
---
# The API server is outside the mesh. It authenticates with its own certificate.
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata:
  name: {{ include "gantry-scaler.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "gantry-scaler.selector" . | nindent 6 }}
  portLevelMtls:
    {{ int .Values.metricsApi.port | quote }}: {mode: PERMISSIVE}
{{- end }}
