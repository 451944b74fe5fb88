{{- if (.Values.demo).enabled }}
{{- $broker := printf "demo-broker.%s" .Release.Namespace }}
{{- $client := list "--topic=orders" (printf "--namesrv=%s:9876" $broker) }}
{{- $workloads := dict
  "broker" (list "broker" "--namesrv-listen=0.0.0.0:9876" "--listen=0.0.0.0:10911" (printf "--advertise=%s" $broker) "--data=/data" "--retention=1h" "--topic=orders")
  "worker" (concat (list "consume" "--group=workers" "--cost=100ms") $client)
  "load" (concat (list "send" "--rate=18" "--count=1000000000") $client) }}
{{- range $name, $arguments := $workloads }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: demo-{{ $name }}
  namespace: {{ $.Release.Namespace }}
spec:
  selector:
    matchLabels: {app: gantry-demo-{{ $name }}}
  template:
    metadata:
      labels: {app: gantry-demo-{{ $name }}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "gantry-scaler.placement" $ | nindent 6 }}
      securityContext:
        {{- include "gantry-scaler.podSecurity" $ | nindent 8 }}
      containers:
        - name: {{ $name }}
          image: {{ include "gantry-scaler.image" $ | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args: {{ toJson $arguments }}
          securityContext:
            {{- include "gantry-scaler.containerSecurity" $ | nindent 12 }}
          resources:
            {{- include "gantry-scaler.resources" (list $ dict) | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
      volumes:
        - {name: data, emptyDir: {}}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: demo-broker
  namespace: {{ .Release.Namespace }}
spec:
  selector: {app: gantry-demo-broker}
  ports:
    - {name: namesrv, port: 9876}
    - {name: broker, port: 10911}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: demo-worker
  namespace: {{ .Release.Namespace }}
spec:
  scaleTargetRef:
    name: demo-worker
  minReplicaCount: 1
  maxReplicaCount: 8
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          stabilizationWindowSeconds: 60 # The default of five minutes is long for a demo.
  triggers:
    - type: external
      {{- if (.Values.kedaAuthentication).enabled }}
      authenticationRef:
        kind: ClusterTriggerAuthentication
        name: {{ include "gantry-scaler.authenticationName" . }}
      {{- end }}
      metadata:
        scalerAddress: {{ include "gantry-scaler.name" . }}.{{ .Release.Namespace }}:{{ .Values.grpc.port }}
        nameServers: {{ $broker }}:9876
        topic: orders
        consumerGroup: workers
        targetDelaySeconds: "60"
        lagThreshold: "300"
        offsetResetPolicy: earliest
{{- end }}
