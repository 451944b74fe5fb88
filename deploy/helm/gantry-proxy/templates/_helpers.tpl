{{- /* The longest name that leaves room for the suffixes of other objects. */ -}}
{{- define "gantry-proxy.nameLengthMax" -}}57{{- end -}}

{{- define "gantry-proxy.tlsSecret" -}}
{{- include "gantry-proxy.tlsSecretOr" (list . .Values.tls.secretName "tls") -}}
{{- end -}}

{{- define "gantry-proxy.adminName" -}}
{{ include "gantry-proxy.name" . }}-admin
{{- end -}}

{{- define "gantry-proxy.selector" -}}
app.kubernetes.io/name: gantry-proxy
app.kubernetes.io/instance: {{ include "gantry-proxy.instance" . }}
app.kubernetes.io/component: proxy
{{- end -}}

{{- /* what clients are told */ -}}
{{- define "gantry-proxy.advertised" -}}
{{- .Values.advertise | default (printf "%s.%s.svc:%d" (include "gantry-proxy.name" .) .Release.Namespace (int .Values.port)) -}}
{{- end -}}

{{- /* FROM-TO, or nothing. `auto` leaves a release alone that may have anything but its Service between it and its clients. */ -}}
{{- define "gantry-proxy.brokerPortRange" -}}
{{- if ne (.Values.brokerPortRange | default "") "auto" -}}
  {{- .Values.brokerPortRange | default "" -}}
{{- else -}}
  {{- $from := 19700 -}}
  {{- $to := 19763 -}}
  {{- $isDefault := and (eq .Values.service.type "ClusterIP") (not .Values.advertise) (not .Values.brokerPorts) -}}
  {{- range .Values.extraArgs -}}
    {{- if regexMatch "^--(advertise|broker-ports?)(=|$)" . }}{{ $isDefault = false }}{{ end -}}
  {{- end -}}
  {{- /* The proxy also keeps the range clear of its VIP channel, which is 2 below its port. */ -}}
  {{- range list .Values.port (sub .Values.port 2) .Values.admin.port (.Values.grpc).port -}}
    {{- if and (ge (int .) $from) (le (int .) $to) }}{{ $isDefault = false }}{{ end -}}
  {{- end -}}
  {{- /* A rollback would remove added ports while clients still have them in their routes. */ -}}
  {{- with lookup "v1" "Service" .Release.Namespace (include "gantry-proxy.name" .) -}}
    {{- $names := list -}}
    {{- range .spec.ports }}{{ $names = append $names .name }}{{ end -}}
    {{- if not (has (printf "broker-%d" $from) $names) }}{{ $isDefault = false }}{{ end -}}
  {{- end -}}
  {{- if $isDefault }}{{ $from }}-{{ $to }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "gantry-proxy.connectionsMax" -}}
{{- if ne (toString .Values.connectionsMax) "auto" -}}
  {{- int .Values.connectionsMax -}}
{{- else -}}
  {{- empty (include "gantry-proxy.brokerPortRange" .) | ternary 10000 60000 -}}
{{- end -}}
{{- end -}}

{{- /* The ports of brokerPorts and brokerPortRange, as a JSON array. A Service cannot take a range. */ -}}
{{- define "gantry-proxy.brokerPorts" -}}
{{- $ports := list -}}
{{- range .Values.brokerPorts }}{{ $ports = append $ports (int .) }}{{ end -}}
{{- with include "gantry-proxy.brokerPortRange" . -}}
  {{- $from := splitList "-" . | first | atoi -}}
  {{- $to := splitList "-" . | last | atoi -}}
  {{- $range := untilStep $from (int (add1 $to)) 1 -}}
  {{- if or (lt (len $range) 4) (gt (len $range) 1000) (gt $to 65535) -}}
    {{- fail (printf "brokerPortRange: expected 4 to 1000 ports, such as 8100-8119, got %s" .) -}}
  {{- end -}}
  {{- range concat $ports (list (int $.Values.port) (int $.Values.admin.port)) -}}
    {{- if has . $range }}{{ fail (printf "brokerPortRange: port %d is already in use; choose another range" .) }}{{ end -}}
  {{- end -}}
  {{- $ports = concat $ports $range -}}
{{- end -}}
{{- toJson $ports -}}
{{- end -}}
