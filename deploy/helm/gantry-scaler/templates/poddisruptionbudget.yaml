{{- if and .Values.podDisruptionBudget.enabled (gt (int .Values.replicas) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "gantry-scaler.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- include "gantry-scaler.selector" . | nindent 6 }}
    {{- if .Values.nodeLocal }}
    matchExpressions:
      - {key: gantry/node-local, operator: DoesNotExist}
    {{- end }}
{{- end }}
