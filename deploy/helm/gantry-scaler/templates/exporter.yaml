{{- if .Values.exporter.enabled }}
# One copy: a second one would only ask the cluster the same again.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "gantry-scaler.exporterName" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.exporterLabels" . | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "gantry-scaler.exporterSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "gantry-scaler.labelsWith" (list . (include "gantry-scaler.exporterSelector" .) .Values.podLabels) | trim | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "gantry-scaler.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "gantry-scaler.placement" . | nindent 6 }}
      securityContext:
        {{- include "gantry-scaler.podSecurity" . | nindent 8 }}
      containers:
        - name: exporter
          image: {{ include "gantry-scaler.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - exporter
            - --namesrv={{ required "exporter.nameServers: the cluster to export" .Values.exporter.nameServers }}
            - --listen=:{{ .Values.exporter.port }}
            - --interval={{ .Values.exporter.interval }}
            - --names={{ .Values.exporter.names }}
            {{- with ((.Values.config).retired).brokers }}
            - {{ printf "--retired-brokers=%s" (join "," .) | quote }}
            {{- end }}
            {{- if .Values.exporter.tls }}
            - --tls
            {{- if .Values.brokerCa.configMapName }}
            - --tls-ca=/etc/gantry/tls/broker/ca.crt
            {{- end }}
            {{- end }}
            {{- range concat (include "gantry-scaler.logArgs" . | fromJsonArray) (.Values.exporter.extraArgs | default list) }}
            - {{ . | quote }}
            {{- end }}
          {{- if or .Values.exporter.credentialsSecretName .Values.extraEnv (eq (toString .Values.consumerReports) "false") }}
          env:
            {{- if eq (toString .Values.consumerReports) "false" }}
            - name: GANTRY_CONSUMER_REPORTS
              value: "false"
            {{- end }}
            {{- with .Values.exporter.credentialsSecretName }}
            - name: GANTRY_ACCESS_KEY
              valueFrom:
                secretKeyRef: {name: {{ . }}, key: accessKey}
            - name: GANTRY_SECRET_KEY
              valueFrom:
                secretKeyRef: {name: {{ . }}, key: secretKey}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: metrics
              containerPort: {{ .Values.exporter.port }}
          readinessProbe:
            tcpSocket:
              port: metrics
            periodSeconds: 5
          livenessProbe:
            tcpSocket:
              port: metrics
            periodSeconds: 10
            failureThreshold: 6
          securityContext:
            {{- include "gantry-scaler.containerSecurity" . | nindent 12 }}
          resources:
            {{- include "gantry-scaler.resources" (list . .Values.exporter.resources) | nindent 12 }}
          {{- if or .Values.brokerCa.configMapName .Values.extraVolumeMounts }}
          volumeMounts:
            {{- if .Values.brokerCa.configMapName }}
            - name: broker-ca
              mountPath: /etc/gantry/tls/broker
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
      {{- if or .Values.brokerCa.configMapName .Values.extraVolumes }}
      volumes:
        {{- with .Values.brokerCa.configMapName }}
        - name: broker-ca
          configMap:
            name: {{ . }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gantry-scaler.exporterName" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.exporterLabels" . | nindent 4 }}
spec:
  selector:
    {{- include "gantry-scaler.exporterSelector" . | nindent 4 }}
  ports:
    - name: metrics
      port: {{ .Values.exporter.port }}
      targetPort: metrics
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "gantry-scaler.exporterName" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.exporterLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "gantry-scaler.exporterSelector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {port: metrics, protocol: TCP}
      {{- include "gantry-scaler.fromMetricsNamespaces" . | nindent 6 }}
  egress:
    {{- if include "gantry-scaler.restrictsEgress" . }}
    {{- include "gantry-scaler.egressToRocketmq" . | nindent 4 }}
    {{- include "gantry-scaler.egressToNamed" .Values.exporter }}
    {{- else }}
    - {}
    {{- end }}
{{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "gantry-scaler.exporterName" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-scaler.labelsWith" (list . (include "gantry-scaler.exporterSelector" .) .Values.serviceMonitor.labels) | trim | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "gantry-scaler.exporterSelector" . | nindent 6 }}
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.serviceMonitor.honorLabels }}
      honorLabels: true
      {{- end }}
{{- end }}
{{- end }}
