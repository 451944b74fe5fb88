{{- /* The routes file. It is written line by line, because toYaml would sort the clusters. */ -}}
{{- define "gantry-xds.config" -}}
{{- $clusters := .Values.clusters -}}
{{- if and $clusters .Values.nameServers }}{{ fail "set nameServers or clusters, not both" }}{{ end -}}
{{- if not $clusters -}}
  {{- $clusters = list (dict "name" "default" "nameServers" (required "set nameServers or clusters" .Values.nameServers)) -}}
{{- end -}}
{{- $names := list -}}
clusters:
{{- range $clusters }}
  {{- $names = append $names .name }}
  {{ .name }}: {{ .nameServers | quote }}
{{- end }}
{{- /* Fail here, because a running replica would only log the error and keep its routes. */ -}}
{{- range $route := .Values.routes }}
  {{- range $route.to }}
    {{- if not (has .cluster $names) }}{{ fail (printf "routes: %s leads to cluster %s, expected one of %s" $route.name .cluster (join ", " $names)) }}{{ end }}
  {{- end }}
{{- end }}
{{- with .Values.routes }}
routes:
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "gantry-xds.args" -}}
- xds
- --config=/etc/gantry/xds/mesh.yaml
- --listen=:{{ .Values.port }}
- --admin-listen=:{{ .Values.admin.port }}
- --poll-interval={{ .Values.pollInterval }}
- --connections-max={{ int .Values.connectionsMax }}
{{- if include "gantry-xds.tlsSecret" . }}
- --tls-cert=/etc/gantry/tls/clients/tls.crt
- --tls-key=/etc/gantry/tls/clients/tls.key
{{- if .Values.tls.requireClientCertificate }}
- --tls-client-ca=/etc/gantry/tls/clients/ca.crt
{{- end }}
{{- else if .Values.tls.requireClientCertificate }}
{{- fail "tls.requireClientCertificate needs tls.secretName" }}
{{- end }}
{{- if .Values.upstreamTls.enabled }}
- --upstream-tls
{{- end }}
{{- if .Values.upstreamTls.caConfigMapName }}
- --upstream-tls-ca=/etc/gantry/tls/upstream-ca/ca.crt
{{- end }}
{{- if .Values.upstreamTls.secretName }}
- --upstream-tls-cert=/etc/gantry/tls/upstream/tls.crt
- --upstream-tls-key=/etc/gantry/tls/upstream/tls.key
{{- end }}
{{- range concat (include "gantry-xds.logArgs" . | fromJsonArray) (.Values.extraArgs | default list) }}
- {{ . | quote }}
{{- end }}
{{- end -}}
