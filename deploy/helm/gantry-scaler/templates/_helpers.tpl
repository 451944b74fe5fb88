{{- /* The longest name that leaves room for the suffixes of other objects. */ -}}
{{- define "gantry-scaler.nameLengthMax" -}}54{{- end -}}

{{- define "gantry-scaler.tlsSecret" -}}
{{- $default := (.Values.kedaAuthentication).enabled | default false | ternary (printf "%s-tls" (include "gantry-scaler.name" .)) "" -}}
{{- include "gantry-scaler.tlsSecretOr" (list . (.Values.grpc.tls.secretName | default $default) "tls") -}}
{{- end -}}

{{- /* The objects of the value `observe`, as a JSON list. */ -}}
{{- define "gantry-scaler.observed" -}}
{{- $objects := list -}}
{{- range $name, $given := .Values.observe -}}
  {{- if $given -}}
    {{- $object := $given -}}
    {{- if kindIs "string" $given }}{{ $object = fromYaml $given }}{{ end -}}
    {{- if ne (toString $object.kind) "ScaledObject" -}}
      {{- fail (printf "observe.%s: expected one ScaledObject, such as the output of gantry init" $name) -}}
    {{- end -}}
    {{- $objects = append $objects $object -}}
  {{- end -}}
{{- end -}}
{{- toJson $objects -}}
{{- end -}}

{{- /* What `gantry init` and `gantry doctor` learn about the scaler in whose pod they run. */ -}}
{{- define "gantry-scaler.commandEnv" -}}
- name: GANTRY_SCALER_CONFIG
  value: /etc/gantry/scaler.yaml
- name: GANTRY_SCALER_ADDRESS
  value: {{ include "gantry-scaler.name" . }}.{{ .Release.Namespace }}:{{ .Values.grpc.port }}
{{- if (.Values.kedaAuthentication).enabled }}
- name: GANTRY_SCALER_AUTHENTICATION
  value: {{ include "gantry-scaler.authenticationName" . }}
{{- end }}
- name: GANTRY_SCALER_NODE_LOCAL
  value: {{ .Values.nodeLocal | default false | quote }}
{{- if .Values.page.enabled }}
- name: GANTRY_SCALER_PAGE
  value: 127.0.0.1:{{ .Values.page.port }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
- name: GANTRY_SCALER_KEDA_NAMESPACE
  value: {{ include "gantry-scaler.kedaNamespace" . | quote }}
{{- end }}
{{- if and .Values.networkPolicy.enabled (include "gantry-scaler.restrictsEgress" .) }}
{{- $named := include "gantry-scaler.serverPorts" . | fromJsonArray }}
- name: GANTRY_SCALER_ROCKETMQ_PORTS
  value: {{ concat (.Values.networkPolicy.rocketmqPorts | default list) $named | join "," | quote }}
- name: GANTRY_SCALER_SOURCE_PORTS
  value: {{ concat (.Values.networkPolicy.sourcePorts | default list) $named | join "," | quote }}
- name: GANTRY_SCALER_API_PORTS
  value: {{ join "," .Values.networkPolicy.apiServerPorts | quote }}
{{- end }}
{{- end -}}

{{- define "gantry-scaler.authenticationName" -}}
{{ include "gantry-scaler.name" . }}.{{ .Release.Namespace }}
{{- end -}}

{{- define "gantry-scaler.selector" -}}
app.kubernetes.io/name: gantry-scaler
app.kubernetes.io/instance: {{ include "gantry-scaler.instance" . }}
app.kubernetes.io/component: scaler
{{- end -}}

{{- define "gantry-scaler.exporterName" -}}
{{ include "gantry-scaler.name" . }}-exporter
{{- end -}}

{{- define "gantry-scaler.exporterSelector" -}}
app.kubernetes.io/name: gantry-scaler
app.kubernetes.io/instance: {{ include "gantry-scaler.instance" . }}
app.kubernetes.io/component: exporter
{{- end -}}

{{- define "gantry-scaler.exporterLabels" -}}
{{- include "gantry-scaler.labelsWith" (list . (include "gantry-scaler.exporterSelector" .) dict) | trim -}}
{{- end -}}

{{- define "gantry-scaler.metricsApiSecret" -}}
{{- include "gantry-scaler.tlsSecretOr" (list . .Values.metricsApi.tls.secretName "tls") -}}
{{- end -}}

{{- /*
Takes (list ROOT SUFFIX). The name of a ClusterRole and its binding: NAME-SUFFIX, or NAMESPACE:NAME-SUFFIX if a release
in another namespace has that name already.
*/ -}}
{{- define "gantry-scaler.roleName" -}}
{{- $namespace := (first .).Release.Namespace -}}
{{- $name := printf "%s-%s" (include "gantry-scaler.name" (first .)) (last .) -}}
{{- $found := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" $name -}}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-namespace" $namespace $found -}}
{{- if ne $owner $namespace }}{{ $namespace }}:{{ end }}{{ $name }}
{{- end -}}

{{- /* where pods may run, the same for all of ours */ -}}
{{- define "gantry-scaler.placement" -}}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.affinity }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- /* whether the pods talk to the API server at all */ -}}
{{- define "gantry-scaler.asksApiServer" -}}
{{- if or .Values.page.enabled (.Values.events).enabled .Values.metricsApi.enabled .Values.observe -}}true{{- end -}}
{{- end -}}

{{- /* whether the pods query each other for `gantry explain` */ -}}
{{- define "gantry-scaler.hasPeers" -}}
{{- if and .Values.page.enabled (or .Values.nodeLocal (gt (int .Values.replicas) 1)) -}}true{{- end -}}
{{- end -}}

{{- /* The ConfigMap with the state of the delay targets. Pods that need the API server for nothing else have none. */ -}}
{{- define "gantry-scaler.stateName" -}}
{{- if and (dig "enabled" true (.Values.state | default dict)) (include "gantry-scaler.asksApiServer" .) -}}
{{ include "gantry-scaler.name" . }}-state
{{- end -}}
{{- end -}}
