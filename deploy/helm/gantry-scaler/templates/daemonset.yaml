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
      maxSurge: 25%
      maxUnavailable: 0
  template:
    {{- include "gantry-scaler.pod" (list . true) | nindent 4 }}
      {{- if not .Values.nodeSelector }}
      nodeSelector:
        kubernetes.io/os: linux
      {{- end }}
      {{- if not .Values.tolerations }}
      tolerations: # KEDA may run on a tainted node, as managed add-ons do
        - operator: Exists
      {{- end }}
{{- end }}
