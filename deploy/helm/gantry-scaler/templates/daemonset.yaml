{{- if .Values.nodeLocal }}
{{- if .Values.metricsApi.enabled }}
{{- fail "nodeLocal is for KEDA, and metricsApi for clusters without it: turn one of them off" }}
{{- end }}
# KEDA keeps one connection without a keepalive. If it ends on KEDA's own node, a lost node takes both ends with it.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "gantry-scaler.name" . }}-node
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "gantry-scaler.selector" . | nindent 6 }}
      gantry/node-local: "true"
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      {{- if eq (toString (.Values.nodeLocalPods).surge) "false" }}
      maxSurge: 0
      maxUnavailable: 100%
      {{- else }}
      maxSurge: 25%
      maxUnavailable: 0
      {{- end }}
  template:
    {{- include "gantry-scaler.pod" (list . true) | nindent 4 }}
      {{- range $field, $value := include "gantry-scaler.kedaPlacement" . | fromJson }}
      {{- if and $value (not (get $.Values $field)) }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
{{- end }}
