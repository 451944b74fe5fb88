{{- include "gantry-controller.checkQuorum" . }}
{{- $brokerUser := (.Values.brokerUser).secretName -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "gantry-controller.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-controller.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "gantry-controller.peersName" . }}
  # all at once: a group is formed when every member has said that it has no data, and only then is one of them ready
  podManagementPolicy: Parallel
  # updates are one after the other all the same, each waits for the one before to be ready
  updateStrategy:
    type: RollingUpdate
  # a lost volume is a lost member: never by itself
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "gantry-controller.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "gantry-controller.podLabels" . | nindent 8 }}
      annotations:
        # a changed configuration is a new pod
        gantry/config-sha256: {{ include "gantry-controller.config" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "gantry-controller.serviceAccount" . }}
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
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "gantry-controller.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "gantry-controller.selector" . | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "gantry-controller.selector" . | nindent 14 }}
        {{- end }}
      securityContext:
        {{- include "gantry-controller.podSecurity" . | nindent 8 }}
      containers:
        - name: controller
          image: {{ include "gantry-controller.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - controller
            - --config=/etc/gantry/controller.yaml
            - --self=n$(POD_INDEX)
            {{- if .Values.operator.secretName }}
            - --user-file=/etc/gantry/operator
            {{- end }}
            {{- if $brokerUser }}
            - --broker-user-file=/etc/gantry/broker-user
            {{- end }}
            {{- with concat (include "gantry-controller.logArgs" . | fromJsonArray) (.Values.extraArgs | default list) }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: controller
              containerPort: {{ .Values.port }}
            - name: http
              containerPort: {{ .Values.http.port }}
          # ready: knows a leader, and has applied what is committed
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # no preStop: at SIGTERM a leader hands over at once, and brokers turn to the next one by themselves
          securityContext:
            {{- include "gantry-controller.containerSecurity" . | nindent 12 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: config
              mountPath: /etc/gantry/controller.yaml
              subPath: controller.yaml
              readOnly: true
            - name: data
              mountPath: /var/lib/gantry
            {{- if .Values.operator.secretName }}
            - name: operator
              mountPath: /etc/gantry/operator
              readOnly: true
            {{- end }}
            {{- if $brokerUser }}
            - name: broker-user
              mountPath: /etc/gantry/broker-user
              readOnly: true
            {{- end }}
            {{- if include "gantry-controller.tlsSecret" . }}
            - name: tls
              mountPath: /etc/gantry/tls
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "gantry-controller.name" . }}
        {{- if .Values.operator.secretName }}
        - name: operator
          secret:
            secretName: {{ .Values.operator.secretName }}
            defaultMode: 0440
        {{- end }}
        {{- with $brokerUser }}
        - name: broker-user
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with include "gantry-controller.tlsSecret" . }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
