apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "gantry-scaler.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "gantry-scaler.selector" . | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    {{- include "gantry-scaler.pod" (list . false) | nindent 4 }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "gantry-scaler.selector" . | nindent 14 }}
            {{- if .Values.nodeLocal }}
            matchExpressions:
              - {key: gantry/node-local, operator: DoesNotExist}
            {{- end }}
        {{- end }}
