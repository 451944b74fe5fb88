{{- /* Takes (list ROOT ON_EACH_NODE). The pod template of the Deployment, or of the DaemonSet. */ -}}
{{- define "gantry-scaler.pod" -}}
{{- $onEachNode := last . -}}
{{- with first . -}}
metadata:
  labels:
    {{- include "gantry-scaler.podLabels" . | nindent 4 }}
    {{- if $onEachNode }}
    gantry/node-local: "true"
    {{- end }}
  annotations:
    # a changed configuration is a new pod
    gantry/config-sha256: {{ include "gantry-scaler.config" . | sha256sum }}
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceAccountName: {{ include "gantry-scaler.serviceAccount" . }}
  automountServiceAccountToken: {{ if include "gantry-scaler.asksApiServer" . }}true{{ else }}false{{ end }}
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
  {{- include "gantry-scaler.placement" . | nindent 2 }}
  securityContext:
    {{- include "gantry-scaler.podSecurity" . | nindent 4 }}
  containers:
    - name: scaler
      image: {{ include "gantry-scaler.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        {{- include "gantry-scaler.args" . | nindent 8 }}
      env:
        {{- include "gantry-scaler.commandEnv" . | nindent 8 }}
        {{- if eq (toString .Values.consumerReports) "false" }}
        - name: GANTRY_CONSUMER_REPORTS
          value: "false"
        {{- end }}
        {{- if include "gantry-scaler.hasPeers" . }}
        - name: GANTRY_SCALER_PEERS
          value: {{ include "gantry-scaler.name" . }}-peers.{{ .Release.Namespace }}.svc:{{ .Values.page.port }}
        {{- end }}
        {{- if include "gantry-scaler.stateName" . }}
        - name: GANTRY_SCALER_STATE
          value: {{ .Release.Namespace }}/{{ include "gantry-scaler.stateName" . }}
        {{- end }}
        {{- if $onEachNode }}
        - name: GANTRY_SCALER_STANDBY
          value: "true"
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.extraEnvFrom }}
      envFrom:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        - name: grpc
          containerPort: {{ .Values.grpc.port }}
        {{- if .Values.metrics.enabled }}
        - name: metrics
          containerPort: {{ .Values.metrics.port }}
        {{- end }}
        {{- if .Values.page.enabled }}
        - name: http
          containerPort: {{ .Values.page.port }}
        {{- end }}
        {{- if .Values.metricsApi.enabled }}
        - name: metrics-api
          containerPort: {{ .Values.metricsApi.port }}
        {{- end }}
      {{- /* kubelets speak no TLS in gRPC probes */}}
      {{- $probe := dict "tcpSocket" (dict "port" "grpc") }}
      {{- if not (include "gantry-scaler.tlsSecret" .) }}
      {{- $probe = dict "grpc" (dict "port" (int .Values.grpc.port)) }}
      {{- end }}
      readinessProbe:
        {{- toYaml $probe | nindent 8 }}
        periodSeconds: 5
      livenessProbe:
        {{- toYaml $probe | nindent 8 }}
        periodSeconds: 10
        failureThreshold: 6
      {{- if include "gantry-scaler.hasSleepHook" . }}
      lifecycle:
        preStop:
          # until every node knows that this copy is going; then SIGTERM, and streams end with OK
          sleep:
            seconds: 3
      {{- end }}
      securityContext:
        {{- include "gantry-scaler.containerSecurity" . | nindent 8 }}
      resources:
        {{- $resources := .Values.resources }}
        {{- if and $onEachNode (.Values.nodeLocalPods).requests }}
        {{- $resources = set (deepCopy ($resources | default dict)) "requests" .Values.nodeLocalPods.requests }}
        {{- end }}
        {{- include "gantry-scaler.resources" (list . $resources) | nindent 8 }}
      volumeMounts:
        - name: config
          mountPath: /etc/gantry/scaler.yaml
          subPath: {{ $onEachNode | ternary "node.yaml" "scaler.yaml" }}
          readOnly: true
        {{- range .Values.credentials }}
        - name: credentials-{{ .name }}
          mountPath: /etc/gantry/credentials/{{ .name }}
          readOnly: true
        {{- end }}
        {{- if include "gantry-scaler.tlsSecret" . }}
        - name: grpc-tls
          mountPath: /etc/gantry/tls/grpc
          readOnly: true
        {{- end }}
        {{- if .Values.metricsApi.enabled }}
        - name: metrics-api-tls
          mountPath: /etc/gantry/tls/metrics-api
          readOnly: true
        {{- end }}
        {{- if .Values.brokerCa.configMapName }}
        - name: broker-ca
          mountPath: /etc/gantry/tls/broker
          readOnly: true
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: config
      configMap:
        name: {{ include "gantry-scaler.name" . }}
    {{- range .Values.credentials }}
    - name: credentials-{{ .name }}
      secret:
        secretName: {{ .secretName }}
        defaultMode: 0440
    {{- end }}
    {{- with include "gantry-scaler.tlsSecret" . }}
    - name: grpc-tls
      secret:
        secretName: {{ . }}
        defaultMode: 0440
    {{- end }}
    {{- if .Values.metricsApi.enabled }}
    - name: metrics-api-tls
      secret:
        secretName: {{ required "metricsApi.tls.secretName or certManager.enabled: the API server needs a certificate" (include "gantry-scaler.metricsApiSecret" .) }}
        defaultMode: 0440
    {{- end }}
    {{- with .Values.brokerCa.configMapName }}
    - name: broker-ca
      configMap:
        name: {{ . }}
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}
{{- end -}}
