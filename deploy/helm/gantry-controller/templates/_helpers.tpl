{{- /* The longest name that leaves room for the suffixes of other objects. */ -}}
{{- define "gantry-controller.nameLengthMax" -}}50{{- end -}}

{{- define "gantry-controller.tlsSecret" -}}
{{- include "gantry-controller.tlsSecretOr" (list . .Values.tls.secretName "tls") -}}
{{- end -}}

{{- /* the headless Service that gives each pod its name */ -}}
{{- define "gantry-controller.peersName" -}}
{{ include "gantry-controller.name" . }}-peers
{{- end -}}

{{- define "gantry-controller.selector" -}}
app.kubernetes.io/name: gantry-controller
app.kubernetes.io/instance: {{ include "gantry-controller.instance" . }}
app.kubernetes.io/component: controller
{{- end -}}

{{- define "gantry-controller.address" -}}
{{- $root := index . 0 -}}
{{ include "gantry-controller.name" $root }}-{{ index . 1 }}.{{ include "gantry-controller.peersName" $root }}.{{ $root.Release.Namespace }}.svc.{{ $root.Values.clusterDomain }}:{{ $root.Values.port }}
{{- end -}}

{{- /* controllerAddr of brokers */ -}}
{{- define "gantry-controller.addresses" -}}
{{- $all := list -}}
{{- range $n := until (int .Values.replicas) -}}
  {{- $all = append $all (include "gantry-controller.address" (list $ $n)) -}}
{{- end -}}
{{- join ";" $all -}}
{{- end -}}

{{- /* The configuration file, the same for all pods: what other values say of it, and over that .Values.config. */ -}}
{{- define "gantry-controller.config" -}}
{{- $peers := dict -}}
{{- range $n := until (int .Values.replicas) -}}
  {{- $_ := set $peers (printf "n%d" $n) (include "gantry-controller.address" (list $ $n)) -}}
{{- end -}}
{{- /* below the volume's root, where file systems keep things of their own */ -}}
{{- $own := dict "group" .Values.group "peers" $peers "listenHost" "::" "http" (printf ":%d" (int .Values.http.port)) "dataDirectory" "/var/lib/gantry/data" -}}
{{- if include "gantry-controller.tlsSecret" . -}}
  {{- $dir := "/etc/gantry/tls" -}}
  {{- $_ := set $own "tls" (dict "certificate" (printf "%s/tls.crt" $dir) "key" (printf "%s/tls.key" $dir) "ca" (printf "%s/ca.crt" $dir) "required" .Values.tls.required) -}}
{{- end -}}
{{- toYaml (mergeOverwrite $own (deepCopy .Values.config)) -}}
{{- end -}}

{{- /* Refuses an upgrade that leaves fewer pods than a majority of the running ones. */ -}}
{{- define "gantry-controller.checkQuorum" -}}
{{- if .Release.IsUpgrade -}}
  {{- $name := include "gantry-controller.name" . -}}
  {{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int -}}
  {{- if le (mul 2 .Values.replicas) $running -}}
    {{- fail (printf "replicas: %d of %d controllers cannot form a quorum. First remove each surplus member with `gantry controller members remove`, then run `kubectl -n %s scale statefulset %s --replicas=%d`, and upgrade again" (int .Values.replicas) $running .Release.Namespace $name (int .Values.replicas)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
