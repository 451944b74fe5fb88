{{- /* The file of clusters and routes, written line by line: toYaml would sort the clusters, and their order counts. */ -}}
{{- define "gantry-proxy.config" -}}
{{- $clusters := .Values.clusters -}}
{{- if and $clusters .Values.nameServers }}{{ fail "nameServers or clusters, not both" }}{{ end -}}
{{- if not $clusters -}}
  {{- $clusters = list (dict "name" "default" "nameServers" (required "nameServers: the cluster behind the proxy" .Values.nameServers)) -}}
{{- end -}}
{{- $names := list -}}
clusters:
{{- range $clusters }}
  {{- $names = append $names .name }}
  {{ .name }}: {{ .nameServers }}
{{- end }}
{{- /* a running proxy would go on without the change, and nobody here would hear of it */ -}}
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

{{- define "gantry-proxy.args" -}}
- proxy
{{- if (.Values.xds).servers }}
{{- include "gantry-proxy.xdsArgs" . }}
{{- else }}
- --config=/etc/gantry/proxy/mesh.yaml
{{- end }}
- --listen=:{{ .Values.port }}
{{- with (.Values.grpc).port }}
- --grpc-listen=:{{ . }}
{{- end }}
{{- if (.Values.grpc).secretName }}
- --grpc-credentials=/etc/gantry/grpc/credentials
{{- end }}
{{- range $value, $flag := dict "lease" "lease" "holdMax" "hold-max" "clientTimeout" "client-timeout" }}
{{- with get ($.Values.grpc | default dict) $value }}
{{- if not $.Values.grpc.port }}{{ fail (printf "grpc.%s needs grpc.port" $value) }}{{ end }}
- --grpc-{{ $flag }}={{ . }}
{{- end }}
{{- end }}
{{- if (.Values.acl).enabled }}
- --acl
{{- end }}
{{- if (.Values.acl).identities }}
- --acl-identities=/etc/gantry/proxy/identities
{{- end }}
{{- if (.Values.acl).secretName }}
{{- if not (or .Values.acl.enabled (.Values.grpc).secretName) }}{{ fail "acl.secretName checks nobody without acl.enabled" }}{{ end }}
- --acl-credentials=/etc/gantry/acl/credentials
{{- end }}
{{- range $broker, $port := .Values.brokerPorts }}
- --broker-port={{ $broker }}={{ $port }}
{{- end }}
{{- with include "gantry-proxy.brokerPortRange" . }}
- --broker-ports={{ . }}
{{- end }}
- --advertise={{ include "gantry-proxy.advertised" . }}
- --admin-listen=:{{ .Values.admin.port }}
{{- if or .Values.admin.drainFrom .Values.admin.tokenSecretName }}
- --admin-drain-from=127.0.0.1,::1{{ range .Values.admin.drainFrom }},{{ . }}{{ end }}
{{- end }}
{{- if .Values.admin.tokenSecretName }}
- --admin-token-file=/etc/gantry/admin/token
{{- end }}
{{- with .Values.proxyProtocolFrom }}
- --proxy-protocol-from={{ join "," . }}
{{- end }}
{{- if include "gantry-proxy.readsIdentities" . }}
- --proxy-protocol-from=127.0.0.6,::6
{{- end }}
- --connections-max={{ include "gantry-proxy.connectionsMax" . }}
{{- with .Values.pullViaPop }}
{{- range .groups }}
- --pull-via-pop={{ . }}
{{- end }}
{{- range .unordered }}
- --pull-via-pop-unordered={{ . }}
{{- end }}
{{- range .orderly }}
- --pull-via-pop-orderly={{ . }}
{{- end }}
{{- if .secretName }}
- --pull-via-pop-credentials=/etc/gantry/pull-via-pop/credentials
{{- end }}
{{- with .invisible }}
- --pull-via-pop-invisible={{ . }}
{{- end }}
{{- with .concurrency }}
- --pull-via-pop-concurrency={{ int . }}
{{- end }}
{{- end }}
{{- if .Values.clientRate }}
- --client-rate={{ int .Values.clientRate }}
{{- end }}
{{- if gt (int .Values.replicas) 1 }}
- --linger=35
{{- end }}
{{- if include "gantry-proxy.tlsSecret" . }}
- --tls-cert=/etc/gantry/tls/clients/tls.crt
- --tls-key=/etc/gantry/tls/clients/tls.key
{{- if .Values.tls.requireClientCertificate }}
- --tls-ca=/etc/gantry/tls/clients/ca.crt
{{- end }}
{{- if .Values.tls.required }}
- --tls-required
{{- end }}
{{- else if or .Values.tls.required .Values.tls.requireClientCertificate }}
{{- fail "tls.secretName: the certificate that clients are shown" }}
{{- end }}
{{- /* each of them means TLS, so that none is ignored */}}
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
{{- range concat (include "gantry-proxy.logArgs" . | fromJsonArray) (.Values.extraArgs | default list) }}
- {{ . | quote }}
{{- end }}
{{- end -}}
