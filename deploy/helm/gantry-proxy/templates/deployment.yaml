apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "gantry-proxy.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "gantry-proxy.selector" . | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        {{- include "gantry-proxy.podLabels" . | nindent 8 }}
        {{- if include "gantry-proxy.readsIdentities" . }}
        gantry/istio-identities: "true"
        {{- end }}
      {{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
      {{- with include "gantry-proxy.identities" . }}
        {{- /* The proxy reads them only at start-up. */}}
        {{- $_ := set $annotations "checksum/identities" (sha256sum .) }}
      {{- end }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "gantry-proxy.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "gantry-proxy.selector" . | nindent 14 }}
        {{- end }}
      securityContext:
        {{- include "gantry-proxy.podSecurity" . | nindent 8 }}
      containers:
        - name: proxy
          image: {{ include "gantry-proxy.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            {{- include "gantry-proxy.args" . | nindent 12 }}
          {{- with .Values.extraEnv }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: remoting
              containerPort: {{ .Values.port }}
            {{- with (.Values.grpc).port }}
            - name: grpc
              containerPort: {{ . }}
            {{- end }}
            {{- range include "gantry-proxy.brokerPorts" . | fromJsonArray }}
            - name: broker-{{ . }}
              containerPort: {{ . }}
            {{- end }}
            - name: admin
              containerPort: {{ .Values.admin.port }}
          # ready: a name server has answered, and new clients are taken
          readinessProbe:
            httpGet: {path: /ready, port: admin}
            periodSeconds: 5
            timeoutSeconds: 2
          # answered by the thread that serves clients; not /ready: a restart brings no name server back
          livenessProbe:
            httpGet: {path: /listeners, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- if include "gantry-proxy.hasSleepHook" . }}
          lifecycle:
            preStop:
              # until every node knows that this copy is going: clients that are then sent away come to another
              sleep:
                seconds: 3
          {{- end }}
          securityContext:
            {{- include "gantry-proxy.containerSecurity" . | nindent 12 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            # The folder: a file by subPath would stay as it was at the start. The proxy follows it, so a changed ConfigMap needs no
            # new pods (no annotation with its sum), which would cut clients off.
            - name: config
              mountPath: /etc/gantry/proxy
              readOnly: true
            {{- if (.Values.acl).secretName }}
            - name: acl
              mountPath: /etc/gantry/acl
              readOnly: true
            {{- end }}
            {{- if (.Values.grpc).secretName }}
            - name: grpc
              mountPath: /etc/gantry/grpc
              readOnly: true
            {{- end }}
            {{- if .Values.admin.tokenSecretName }}
            - name: admin-token
              mountPath: /etc/gantry/admin
              readOnly: true
            {{- end }}
            {{- if (.Values.pullViaPop).secretName }}
            - name: pull-via-pop
              mountPath: /etc/gantry/pull-via-pop
              readOnly: true
            {{- end }}
            {{- if include "gantry-proxy.tlsSecret" . }}
            - name: tls
              mountPath: /etc/gantry/tls/clients
              readOnly: true
            {{- end }}
            {{- if .Values.upstreamTls.caConfigMapName }}
            - name: upstream-ca
              mountPath: /etc/gantry/tls/upstream-ca
              readOnly: true
            {{- end }}
            {{- if .Values.upstreamTls.secretName }}
            - name: upstream-tls
              mountPath: /etc/gantry/tls/upstream
              readOnly: true
            {{- end }}
            {{- if ((.Values.xds).tls).caConfigMapName }}
            - name: xds-ca
              mountPath: /etc/gantry/tls/xds-ca
              readOnly: true
            {{- end }}
            {{- if ((.Values.xds).tls).secretName }}
            - name: xds-tls
              mountPath: /etc/gantry/tls/xds
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "gantry-proxy.name" . }}
        {{- with (.Values.acl).secretName }}
        - name: acl
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with (.Values.grpc).secretName }}
        - name: grpc
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.admin.tokenSecretName }}
        - name: admin-token
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with (.Values.pullViaPop).secretName }}
        - name: pull-via-pop
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with include "gantry-proxy.tlsSecret" . }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.upstreamTls.caConfigMapName }}
        - name: upstream-ca
          configMap:
            name: {{ . }}
        {{- end }}
        {{- with .Values.upstreamTls.secretName }}
        - name: upstream-tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with ((.Values.xds).tls).caConfigMapName }}
        - name: xds-ca
          configMap:
            name: {{ . }}
        {{- end }}
        {{- with ((.Values.xds).tls).secretName }}
        - name: xds-tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
