{{- /* The longest name that leaves room for the suffixes of other objects. */ -}}
{{- define "gantry-sidecar.nameLengthMax" -}}54{{- end -}}

{{- define "gantry-sidecar.selector" -}}
app.kubernetes.io/name: gantry-sidecar
app.kubernetes.io/instance: {{ include "gantry-sidecar.instance" . }}
app.kubernetes.io/component: sidecar
{{- end -}}

{{- /* annotations.yaml with complete patterns, and with the release's defaults, which are checked here. As JSON. */ -}}
{{- define "gantry-sidecar.table" -}}
{{- $table := .Files.Get "annotations.yaml" | fromYaml -}}
{{- range $form := $table.forms -}}
  {{- range $part, $pattern := $table.parts -}}
    {{- $_ := set $form "pattern" (replace $part $pattern $form.pattern) -}}
  {{- end -}}
  {{- $_ := set $form "pattern" (printf "^(%s)$" $form.pattern) -}}
{{- end -}}
{{- range $name, $given := .Values.defaults -}}
  {{- $setting := get $table.settings $name -}}
  {{- if not $setting -}}
    {{- fail (printf "defaults.%s: unknown setting; expected one of %s" $name (keys $table.settings | sortAlpha | join ", ")) -}}
  {{- end -}}
  {{- $value := ternary (toString $given) (toJson $given) (kindIs "string" $given) -}}
  {{- $form := get $table.forms $setting.form -}}
  {{- if and (or $value $setting.required) (not (regexMatch $form.pattern $value)) -}}
    {{- fail (printf "defaults.%s: expected %s" $name $form.expected) -}}
  {{- end -}}
  {{- $_ := set $setting "default" $value -}}
{{- end -}}
{{- if and $table.settings.xds.default (get $table.settings "name-servers").default -}}
  {{- fail "defaults: set only one of xds and name-servers" -}}
{{- end -}}
{{- toJson $table -}}
{{- end -}}

{{- /* Takes the name of a CEL variable. An expression for that pod itself, or for that workload's pod template. */ -}}
{{- define "gantry-sidecar.podOf" -}}
dyn({{ . }}).?spec.?jobTemplate.?spec.?template.orValue(dyn({{ . }}).?spec.?template.orValue(dyn({{ . }})))
{{- end -}}

{{- /* New pods, and workloads whose pod template is new or has changed. */ -}}
{{- define "gantry-sidecar.podsAndWorkloads" -}}
matchConstraints:
  namespaceSelector: {{ toJson (.Values.namespaceSelector | default dict) }}
  resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets]}
    - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs, cronjobs]}
matchConditions:
  - name: changed
    expression: >-
      oldObject == null ||
      {{ include "gantry-sidecar.podOf" "oldObject" }} !=
      {{ include "gantry-sidecar.podOf" "object" }}
{{- end -}}
