apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "gantry.selector" . | nindent 4 }}
  ports:
    - name: xds
      port: {{ .Values.port }}
      targetPort: xds
      appProtocol: {{ if .Values.tls.secretName }}tls{{ else }}grpc{{ end }}
    - name: admin
      port: {{ .Values.admin.port }}
      targetPort: admin
