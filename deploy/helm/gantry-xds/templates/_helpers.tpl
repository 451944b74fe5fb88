{{- define "gantry.name" -}}
{{- .Release.Name | trunc 57 | trimSuffix "-" -}}
{{- end -}}

{{- define "gantry.selector" -}}
app.kubernetes.io/name: gantry-xds
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: xds
{{- end -}}

{{- define "gantry.labels" -}}
{{ include "gantry.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end -}}

{{- define "gantry.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "gantry.name" .) -}}
{{- end -}}
