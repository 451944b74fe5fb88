apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry-xds.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-xds.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "gantry-xds.selector" . | nindent 4 }}
  ports:
    - name: xds
      port: {{ .Values.port }}
      targetPort: xds
      # As gRPC, a service mesh would answer the clients' keepalive pings in place of a dead replica.
      appProtocol: {{ if include "gantry-xds.tlsSecret" . }}tls{{ else }}tcp{{ end }}
    - name: admin
      port: {{ .Values.admin.port }}
      targetPort: admin
