apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "gantry.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "gantry.selector" . | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        {{- include "gantry.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "gantry.serviceAccount" . }}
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
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "gantry.selector" . | nindent 14 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: proxy
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            {{- include "gantry.args" . | nindent 12 }}
          ports:
            - name: remoting
              containerPort: {{ .Values.port }}
            {{- range include "gantry.brokerPorts" . | fromJsonArray }}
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
          lifecycle:
            preStop:
              # until every node knows that this copy is going: clients that are then sent away come to another
              sleep:
                seconds: 3
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            # The folder: a file by subPath would stay as it was at the start. The proxy follows it, so a changed ConfigMap needs no
            # new pods (no annotation with its sum), which would cut clients off.
            - name: config
              mountPath: /etc/gantry/proxy
              readOnly: true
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
            {{- if .Values.tls.secretName }}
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
      volumes:
        - name: config
          configMap:
            name: {{ include "gantry.name" . }}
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
        {{- with .Values.tls.secretName }}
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
